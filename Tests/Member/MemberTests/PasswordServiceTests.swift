import EtcdBase
import EtcdSystem
import Replica
import TestSupport
import Testing

@testable import Member

@Suite struct PasswordServiceTests {
    private let replica = ReplicaInbox()

    /// Cost 4 takes a millisecond.
    private func service(lengthMin: Int = 0) -> PasswordService {
        PasswordService(cost: 4, lengthMin: lengthMin, signedTokens: nil, replica: replica, logger: .silent)
    }

    private func result(_ service: PasswordService, _ task: PasswordWork.Task) throws -> PasswordResult {
        service.start(PasswordWork(id: 7, task: task))
        var inputs: [ReplicaInput] = []
        while inputs.isEmpty {
            replica.inbox.wait()
            replica.inbox.drain(into: &inputs)
        }
        guard case .input(.passwordDone(7, let result)) = inputs.first?.kind else { throw Unexpected() }
        return result
    }

    private struct Unexpected: Error {}

    @Test func `passwords use half of the processors, and at most sixteen threads`() {
        let threads: [Int] = [1, 2, 8, 32, 256].map { PasswordService.threads(processors: $0) }
        #expect(threads == [1, 1, 4, 16, 16])
    }

    @Test func `a password matches its own hash alone, and each login gets other letters`() throws {
        let service = service()
        guard case .hashed(let hash) = try result(service, .hash(password: Array("secret".utf8))) else { throw Unexpected() }
        var letters: Set<String> = []
        // The second answer comes from what is remembered.
        for _ in 0..<2 {
            guard case .matches(let prefix) = try result(service, .compare(password: Array("secret".utf8), hash: hash)) else { throw Unexpected() }
            #expect(prefix.utf8.count == 16 && prefix.allSatisfy { $0.isASCII && $0.isLetter })
            letters.insert(prefix)
        }
        #expect(letters.count == 2)
        guard case .differs = try result(service, .compare(password: Array("Secret".utf8), hash: hash)) else { throw Unexpected() }
    }

    /// Passwords of one letter were accepted without a word.
    @Test func `CVE-2020-15115: a password below the demanded length is refused`() throws {
        let service = service(lengthMin: 10)
        guard case .failed(let text) = try result(service, .hash(password: Array("123456789".utf8))) else { throw Unexpected() }
        #expect(text.contains("--min-password-length") && !text.contains("123"))
        guard case .hashed = try result(service, .hash(password: Array("1234567890".utf8))) else { throw Unexpected() }
    }

    @Test func `many wrong passwords for one user do not keep another from logging in`() throws {
        let service = service()
        guard case .hashed(let attacked) = try result(service, .hash(password: Array("secret".utf8))),
            case .hashed(let other) = try result(service, .hash(password: Array("secret".utf8)))
        else { throw Unexpected() }
        for id in 100..<2100 { service.start(PasswordWork(id: UInt64(id), task: .compare(password: Array("wrong\(id)".utf8), hash: attacked))) }
        service.start(PasswordWork(id: 7, task: .compare(password: Array("secret".utf8), hash: other)))
        var (answers, inputs): ([UInt64: PasswordResult], [ReplicaInput]) = ([:], [])
        while answers.count < 2001 {
            replica.inbox.wait()
            replica.inbox.drain(into: &inputs)
            for case .input(.passwordDone(let id, let result)) in inputs.map(\.kind) { answers[id] = result }
            inputs.removeAll()
        }
        guard case .matches = answers[7] else { throw Unexpected() }
        #expect(answers.values.contains { if case .refused = $0 { true } else { false } })
    }

    @Test func `right passwords wait behind wrong ones of the same user, and none is refused`() throws {
        let service = service()
        guard case .hashed(let hash) = try result(service, .hash(password: Array("secret".utf8))) else { throw Unexpected() }
        for id in 0..<140 {
            service.start(PasswordWork(id: UInt64(id), task: .compare(password: Array((id < 120 ? "wrong\(id)" : "secret").utf8), hash: hash)))
        }
        var (right, wrong, count, inputs): (Int, Int, Int, [ReplicaInput]) = (0, 0, 0, [])
        while count < 140 {
            replica.inbox.wait()
            replica.inbox.drain(into: &inputs)
            for case .input(.passwordDone(_, .matches)) in inputs.map(\.kind) { right += 1 }
            for case .input(.passwordDone(_, .differs)) in inputs.map(\.kind) { wrong += 1 }
            count += inputs.count
            inputs.removeAll()
        }
        #expect(right == 20 && wrong == 120)
    }

    @Test func `a login does not wait for later ones that are more numerous`() throws {
        let service = service()
        guard case .hashed(let hash) = try result(service, .hash(password: Array("secret".utf8))) else { throw Unexpected() }
        let passwords = ["first", "secret"] + (0..<60).map { "wrong\($0 / 2)" }
        for (id, password) in passwords.enumerated() {
            service.start(PasswordWork(id: UInt64(id), task: .compare(password: Array(password.utf8), hash: hash)))
        }
        var answered: [UInt64] = []
        while answered.count < passwords.count {
            var inputs: [ReplicaInput] = []
            replica.inbox.wait()
            replica.inbox.drain(into: &inputs)
            for case .input(.passwordDone(let id, _)) in inputs.map(\.kind) { answered.append(id) }
        }
        #expect(answered.prefix(4).contains(1))
    }

    @Test func `equal logins at one moment all get a token of their own`() throws {
        let service = service()
        guard case .hashed(let hash) = try result(service, .hash(password: Array("secret".utf8))) else { throw Unexpected() }
        for id in 0..<500 { service.start(PasswordWork(id: UInt64(id), task: .compare(password: Array("secret".utf8), hash: hash))) }
        var (prefixes, count, inputs): (Set<String>, Int, [ReplicaInput]) = ([], 0, [])
        while count < 500 {
            replica.inbox.wait()
            replica.inbox.drain(into: &inputs)
            for case .input(.passwordDone(_, .matches(let prefix))) in inputs.map(\.kind) { prefixes.insert(prefix) }
            count += inputs.count
            inputs.removeAll()
        }
        #expect(prefixes.count == 500)
    }

    @Test func `a hash that would take hours to compare is refused`() throws {
        guard case .hashed(var hash) = try result(service(), .hash(password: Array("secret".utf8))) else { throw Unexpected() }
        hash.replaceSubrange(4..<6, with: Array("31".utf8))
        guard case .failed(let text) = try result(service(), .compare(password: Array("secret".utf8), hash: hash)) else { throw Unexpected() }
        #expect(text.contains("cost 31"))
    }
}
