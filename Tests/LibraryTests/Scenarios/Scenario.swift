import Dispatch
import Etcd
import Foundation

/// An application that checks one part of the library against a cluster. The Python tests start it, and bring about the faults that it asks for.
@main
struct Scenario: Sendable {
    let endpoints: [String]
    let configuration: EtcdClient.Configuration
    let etcd: EtcdClient

    static func main() async throws {
        let scenario = try Scenario(endpoints: CommandLine.arguments[2].split(separator: ",").map(String.init))
        let all: [String: @Sendable () async throws -> Void] = [
            "keys": scenario.keys, "namespaces": scenario.namespaces, "transactions": scenario.transactions, "watches": scenario.watches,
            "backpressure": scenario.backpressure, "mirrors": scenario.mirrors, "leases": scenario.leases, "locks": scenario.locks,
            "elections": scenario.elections, "services": scenario.services, "administration": scenario.administration, "users": scenario.users,
            "settings": scenario.settings, "outcomes": scenario.outcomes, "cancellation": scenario.cancellation, "closing": scenario.closing,
            "cut-off": scenario.cutOff, "churn": scenario.churn, "tokens": scenario.tokens, "reach": scenario.reach, "restore": scenario.restore,
            "other-locks": scenario.otherLocks, "frozen-member": scenario.frozenMember, "load": scenario.load,
            "bytes": scenario.bytes, "ordinary-code": scenario.ordinaryCode, "stand-ins": scenario.standIns,
            "credentials": scenario.credentials, "tls-texts": scenario.tlsTexts, "bare-conditions": scenario.bareConditions, "holds": scenario.holds,
            "outage": scenario.outage, "overtaken": scenario.overtaken, "bad-day": scenario.badDay,
        ]
        try await all[CommandLine.arguments[1]]!()
        await scenario.etcd.close()
        say("passed")
    }

    init(endpoints: [String]) throws {
        let variables = ProcessInfo.processInfo.environment
        var configuration = EtcdClient.Configuration(endpoints: variables["SRV_DOMAIN"].map { .srv(domain: $0) } ?? .init(endpoints))
        configuration.timeout = .seconds(variables["TIMEOUT"].flatMap(Int.init) ?? 60)
        configuration.credentials = variables["ETCD_USER"].map { .user($0, password: $0) }
        configuration.tls = variables["AUTHORITIES"].map {
            .init(authoritiesFile: $0, certificateFile: variables["CERTIFICATE"], keyFile: variables["KEY"])
        }
        configuration.memberListInterval = variables["MEMBER_LIST"].map { _ in .milliseconds(200) }
        configuration.log = { level, message in FileHandle.standardError.write(Data("\(level): \(message)\n".utf8)) }
        self.endpoints = endpoints
        self.configuration = configuration
        etcd = try EtcdClient(configuration)
    }
}

func say(_ line: String) { FileHandle.standardOutput.write(Data((line + "\n").utf8)) }

/// Says a line, and waits for the test's answer.
@discardableResult
func ask(_ line: String) async -> String {
    say(line)
    return await withCheckedContinuation { continuation in DispatchQueue.global().async { continuation.resume(returning: readLine() ?? "") } }
}

func check(_ condition: Bool, _ detail: @autoclosure () -> String = "", file: String = #fileID, line: Int = #line) {
    guard !condition else { return }
    say("failed at \(file):\(line) \(detail())")
    exit(1)
}

func same<Value: Equatable>(_ found: Value, _ expected: Value, file: String = #fileID, line: Int = #line) {
    check(found == expected, "\(found) is not \(expected)", file: file, line: line)
}

/// The error that `body` must throw.
func failure<Value>(file: String = #fileID, line: Int = #line, _ body: () async throws -> Value) async -> EtcdError {
    do {
        let value = try await body()
        check(false, "no error, but \(value)", file: file, line: line)
    } catch let error as EtcdError {
        return error
    } catch {
        check(false, "another error: \(error)", file: file, line: line)
    }
    fatalError()
}

func expectCancellation<Value>(file: String = #fileID, line: Int = #line, _ body: () async throws -> Value) async {
    do {
        let value = try await body()
        check(false, "no error, but \(value)", file: file, line: line)
    } catch {
        check(error is CancellationError, "another error: \(error)", file: file, line: line)
    }
}

/// For states of which there is no event. The test bounds the time.
func until(_ condition: () async throws -> Bool) async throws {
    while try await !condition() { try await Task.sleep(for: .milliseconds(20)) }
}

func forever() async throws { try await Task.sleep(for: .seconds(1_000_000)) }

/// Hands one value from a task to another.
struct Handover<Value: Sendable>: Sendable {
    private let pair = AsyncStream<Value>.makeStream()

    func give(_ value: Value) { pair.continuation.yield(value) }
    func take() async -> Value { await pair.stream.first { _ in true }! }
}

/// SplitMix64, seeded by the tests.
struct Dice: RandomNumberGenerator {
    private var state = ProcessInfo.processInfo.environment["SEED"].flatMap(UInt64.init) ?? 1

    mutating func next() -> UInt64 {
        state &+= 0x9E37_79B9_7F4A_7C15
        let first = (state ^ state >> 30) &* 0xBF58_476D_1CE4_E5B9
        let second = (first ^ first >> 27) &* 0x94D0_49BB_1331_11EB
        return second ^ second >> 31
    }
}
