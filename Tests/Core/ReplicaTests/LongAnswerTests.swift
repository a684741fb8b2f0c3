import EtcdBase
import EtcdWire
import MVCC
import Raft
import StateMachine
import Testing

@testable import Replica

/// Answers that are made piece by piece, and sent in parts.
@Suite struct LongAnswerTests {
    typealias PB = Etcdserverpb

    /// Fifty keys of 100 bytes; answers of more than 1,000 bytes come in parts of about 500.
    private func filled(atOnce: Int = 1000, part: Int = 500) throws -> SingleMember {
        var configuration = ReplicaConfiguration()
        configuration.answerBytesAtOnce = atOnce
        configuration.answerPartBytes = part
        var member = try SingleMember.start(configuration)
        member.advance(.seconds(3))
        for number in 10..<60 { member.send(.put, put(number, "old")) }
        return member
    }

    private func put(_ number: Int, _ word: String) -> PB.PutRequest {
        PB.PutRequest.with { ($0.key, $0.value) = (Array("key\(number)".utf8), Array((word + String(repeating: "x", count: 90)).utf8)) }
    }

    private let all = PB.RangeRequest.with { ($0.key, $0.rangeEnd) = ([0], [0]) }
    private let fiveKeys = PB.RangeRequest.with { ($0.key, $0.rangeEnd) = (Array("key20".utf8), Array("key25".utf8)) }
    private let noKeys = PB.RangeRequest.with { ($0.key, $0.rangeEnd) = (Array("m".utf8), Array("n".utf8)) }

    /// The parts so far, and the length that the first one names.
    private func parts(_ member: borrowing SingleMember, _ ticket: UInt64) -> (bytes: [UInt8], count: Int) {
        let parts = member.answers.filter { $0.ticket == ticket && ($0.kind == .firstPart || $0.kind == .part) }
        return (parts.flatMap(\.bytes), parts.count)
    }

    private func rest(_ member: inout SingleMember, _ ticket: UInt64) throws -> PB.RangeResponse {
        let response = try member.whole(ticket, PB.RangeResponse.self)
        return try #require(response)
    }

    @Test func aLongAnswerComesInPartsAndIsWhole() throws {
        var member = try filled()
        let ticket = member.send(.range, all)
        // The next rows come when the client has taken these.
        #expect(parts(member, ticket).count == 1)
        let response = try rest(&member, ticket)
        #expect(response.count == 50 && response.kvs.count == 50 && !response.more)
        #expect(parts(member, ticket).count > 8)
    }

    @Test func aLimitIsKeptAndTheRestIsCounted() throws {
        var member = try filled()
        let ticket = member.send(.range, PB.RangeRequest.with { ($0.key, $0.rangeEnd, $0.limit) = ([0], [0], 30) })
        let response = try rest(&member, ticket)
        #expect(response.count == 50 && response.kvs.count == 30 && response.more)
    }

    @Test func allPartsAreAsOfOneRevision() throws {
        var member = try filled()
        let ticket = member.send(.range, all)
        for number in 10..<60 { member.send(.put, put(number, "new")) }
        member.send(.deleteRange, PB.DeleteRangeRequest.with { ($0.key, $0.rangeEnd) = (Array("key30".utf8), [0]) })
        let response = try rest(&member, ticket)
        #expect(response.kvs.count == 50 && response.kvs.allSatisfy { $0.value.starts(with: "old".utf8) })
        #expect(response.header?.revision == 51)
    }

    @Test func aCompactionWaitsForTheReader() throws {
        var member = try filled()
        let ticket = member.send(.range, all)
        for number in 10..<60 { member.send(.put, put(number, "new")) }
        member.send(.compact, PB.CompactionRequest.with { $0.revision = 101 })
        member.advance(.seconds(1))
        let response = try rest(&member, ticket)
        #expect(response.kvs.count == 50 && response.kvs.allSatisfy { $0.value.starts(with: "old".utf8) })
    }

    @Test func aCompactionDoesNotWaitForEverForASlowReader() throws {
        var member = try filled()
        let ticket = member.send(.range, all)
        member.send(.put, put(11, "new"))
        member.send(.compact, PB.CompactionRequest.with { $0.revision = 52 })
        member.advance(.seconds(61))
        member.signal(.partTaken, ticket: ticket)
        #expect(member.failure(ticket)?.text == "etcdserver: mvcc: required revision has been compacted")
    }

    @Test func aSecondCompactionDoesNotEndTheReaderEither() throws {
        var member = try filled()
        let ticket = member.send(.range, all)
        for revision in 52...54 as ClosedRange<Int64> {
            member.send(.put, put(11, "new"))
            member.send(.compact, PB.CompactionRequest.with { $0.revision = revision })
            member.advance(.seconds(1))
        }
        let response = try rest(&member, ticket)
        #expect(response.kvs.count == 50 && response.kvs.allSatisfy { $0.value.starts(with: "old".utf8) })
    }

    @Test func askingTwiceForOneStreamIsHarmless() throws {
        var member = try filled()
        let ticket = member.send(.rangeStream, all)
        member.send(.rangeStream, all, ticket: ticket)
        member.signal(.partTaken, ticket: ticket)
        member.signal(.partTaken, ticket: ticket)
        #expect(try !member.stream(ticket, PB.RangeStreamResponse.self).isEmpty)
    }

    @Test func theRestOfOneKeyIsNothing() throws {
        var member = try filled()
        member.send(.put, PB.PutRequest.with { $0.key = Array("key10\0".utf8) })
        let ticket = member.send(.rangeStream, PB.RangeRequest.with { ($0.key, $0.limit) = (Array("key10".utf8), 1) })
        let response = try #require(try member.stream(ticket, PB.RangeStreamResponse.self).first?.rangeResponse)
        #expect(response.count == 1 && !response.more)
    }

    @Test func nothingIsSentToAClientThatHasLeft() throws {
        var member = try filled()
        let ticket = member.send(.range, all)
        let known = parts(member, ticket).count
        member.signal(.answerDropped, ticket: ticket)
        member.signal(.partTaken, ticket: ticket)
        #expect(parts(member, ticket).count == known)
    }

    @Test func aStreamEndsAfterItsLastMessage() throws {
        var member = try filled()
        let ticket = member.send(.rangeStream, all)
        var known = 0
        while !member.answers.contains(where: { $0.ticket == ticket && $0.kind == .end }) {
            let messages = try member.stream(ticket, PB.RangeStreamResponse.self)
            #expect(messages.count > known)
            guard messages.count > known else { return }
            known = messages.count
            member.signal(.partTaken, ticket: ticket)
        }
        let messages = try member.stream(ticket, PB.RangeStreamResponse.self)
        let keys = messages.compactMap(\.rangeResponse).flatMap(\.kvs)
        #expect(keys.count == 50)
        #expect(messages.last?.rangeResponse?.count == 50)
        #expect(messages.dropLast().allSatisfy { $0.rangeResponse?.header == nil })
    }

    /// With parts of one byte, each row fills a message. Keys of other revisions follow the range's last key.
    @Test(arguments: [1, 500, 100_000], [false, true])
    func theLastKeyOfAStreamComesWithTheCount(partBytes: Int, isPast: Bool) throws {
        var member = try filled(part: partBytes)
        member.send(.deleteRange, PB.DeleteRangeRequest.with { ($0.key, $0.rangeEnd) = (Array("key50".utf8), [0]) })
        let revision = member.replica.state.store.currentRevision
        for number in isPast ? 60..<70 : 0..<0 { member.send(.put, put(number, "new")) }
        for (limit, keysOnly) in [0, 1, 5, 20, 40, 41].flatMap({ [($0, false), ($0, true)] }) {
            var request = all
            (request.revision, request.limit, request.keysOnly) = (revision, Int64(limit), keysOnly)
            let ticket = member.send(.rangeStream, request)
            for _ in 0..<41 { member.signal(.partTaken, ticket: ticket) }
            let parts = try member.stream(ticket, PB.RangeStreamResponse.self).compactMap(\.rangeResponse)
            let wanted = limit == 0 ? 40 : min(limit, 40)
            #expect(parts.flatMap(\.kvs).map(\.key) == (10..<10 + wanted).map { Array("key\($0)".utf8) })
            let last = try #require(parts.last { !$0.kvs.isEmpty })
            #expect(last.count == 40 && last.more == (wanted < 40) && last.header != nil, "limit \(limit)")
        }
    }

    @Test func aClientWithManyLongAnswersDoesNotHoldUpAnother() throws {
        var member = try filled()
        let many = (0..<20).map { _ in (UInt32(1), RequestMethod.range, all as any WireMessage) }
        let tickets = member.send(together: many + [(2, .range, all)])
        let order = member.answers.map(\.ticket).filter(tickets.contains)
        #expect(order.count == 21 && order[1] == tickets[20])
    }

    /// A write waits for several turns, and its event with it.
    @Test func whileAnswersAreSentInPartsTheNextOneBeginsWithLittleWork() throws {
        var member = try filled(atOnce: 4 << 20, part: 256 << 10)
        for number in 100..<200 {
            member.send(.put, PB.PutRequest.with { ($0.key, $0.value) = (Array("key\(number)".utf8), [UInt8](repeating: 1, count: 50_000)) })
        }
        let first = member.send(.range, all)
        let alone = parts(member, first).bytes.count
        #expect(alone > 3 << 20)
        let second = member.send(.range, all)
        let beside = parts(member, second).bytes.count
        #expect(beside > 0 && beside < 1 << 20)
        let (one, other) = (try rest(&member, first), try rest(&member, second))
        #expect(one.kvs.count == 150 && one == other)
        member.advance(.seconds(1))
        let later = member.send(.range, all)
        #expect(parts(member, later).bytes.count == alone)
    }

    /// Otherwise the last of many clients would wait for as many turns.
    @Test func manyAnswersThatLackAFewRowsAreFinishedTogether() throws {
        var member = try filled(part: 1 << 20)
        let message: any WireMessage = fiveKeys
        let requests = (1...200).map { (connection: UInt32($0), method: RequestMethod.range, message: message) }
        let tickets = member.send(together: requests)
        let answered = Set(member.answers.map(\.ticket))
        #expect(answered.isSuperset(of: tickets))
    }

    /// Values take much memory, so that one range is sorted by them at a time.
    @Test func aShortRangeIsSortedWithoutWaitingForLongOnes() throws {
        var member = try filled()
        let requests = [PB.RangeRequest.SortTarget.value, .value, .mod].enumerated().map { index, target in
            let message: any WireMessage = PB.RangeRequest.with { ($0.key, $0.rangeEnd, $0.sortTarget, $0.sortOrder) = ([0], [0], target, .descend) }
            return (connection: UInt32(index + 1), method: RequestMethod.range, message: message)
        }
        let tickets = member.send(together: requests)
        member.advance(.milliseconds(200))
        let order = member.answers.map(\.ticket).filter(tickets.contains)
        #expect(order == [tickets[0], tickets[2], tickets[1]])
    }

    /// They were looked for only at the end of a turn, when its reads had used up what may be read.
    @Test func theKeysOfALeaseAreListedBesideSteadyReads() throws {
        var member = try filled()
        member.send(.leaseGrant, PB.LeaseGrantRequest.with { ($0.id, $0.ttl) = (7, 100) })
        let serializable = PB.RangeRequest.with { ($0.key, $0.rangeEnd, $0.serializable) = ([0], [0], true) }
        let read = (connection: UInt32(1), method: RequestMethod.range, message: serializable as any WireMessage)
        let question = PB.LeaseTimeToLiveRequest.with { ($0.id, $0.keys) = (7, true) }
        let ticket = member.send(together: [read, (2, .leaseTimeToLive, question)], turns: 1)[1]
        for _ in 0..<10 { _ = member.send(together: [read], turns: 1) }
        #expect(try member.answer(ticket, PB.LeaseTimeToLiveResponse.self)?.grantedTTL == 100)
    }

    /// Also where the order can be known only when all rows have been looked at, and where keys behind the limit have to be counted.
    @Test func theOrderAndTheLimitAreThoseOfAnAnswerThatIsMadeAtOnce() throws {
        let requests = [
            all, PB.RangeRequest.with { ($0.key, $0.rangeEnd, $0.sortTarget, $0.sortOrder) = ([0], [0], .value, .descend) },
            PB.RangeRequest.with { ($0.key, $0.rangeEnd, $0.sortTarget, $0.sortOrder, $0.limit) = ([0], [0], .mod, .descend, 30) },
            PB.RangeRequest.with { ($0.key, $0.rangeEnd, $0.limit, $0.revision) = ([0], [0], 20, 40) },
            PB.RangeRequest.with { ($0.key, $0.rangeEnd, $0.countOnly, $0.revision) = ([0], [0], true, 40) },
            PB.RangeRequest.with { ($0.key, $0.rangeEnd, $0.maxCreateRevision, $0.keysOnly) = ([0], [0], 30, true) },
        ]
        var member = try filled()
        var other = try filled(atOnce: 1 << 20)
        for request in requests {
            let ticket = member.send(.range, request)
            member.advance(.milliseconds(200))
            let inParts = try member.whole(ticket, PB.RangeResponse.self)
            let atOnce = try other.answer(other.send(.range, request), PB.RangeResponse.self)
            #expect(inParts != nil && inParts == atOnce, "\(request)")
        }
    }

    private func operation(_ request: PB.RequestOp.Request) -> PB.RequestOp { .with { $0.request = request } }

    /// The changes are made at once. What the transaction read between them is read later.
    @Test func aTransactionReturnsWhatItSawBetweenItsChanges() throws {
        var member = try filled()
        let deletion = PB.DeleteRangeRequest.with { ($0.key, $0.rangeEnd, $0.prevKv) = (Array("key11".utf8), Array("key20".utf8), true) }
        let request = PB.TxnRequest.with {
            $0.success = [
                operation(.requestRange(all)), operation(.requestPut(put(10, "new"))), operation(.requestRange(all)),
                operation(.requestTxn(.with { $0.success = [operation(.requestDeleteRange(deletion)), operation(.requestRange(all))] })),
            ]
        }
        let ticket = member.send(.txn, request)
        for number in 10..<60 { member.send(.put, put(number, "later")) }
        let response = try member.whole(ticket, PB.TxnResponse.self)
        var operations = response?.responses ?? []
        if case .responseTxn(let nested) = operations.last?.response { operations += nested.responses }
        try #require(operations.count == 6)
        func rows(_ operation: PB.ResponseOp) -> [Mvccpb.KeyValue] {
            switch operation.response {
            case .responseRange(let range): range.kvs
            case .responseDeleteRange(let deletion): deletion.prevKvs
            default: []
            }
        }
        func isAll(_ rows: some Sequence<Mvccpb.KeyValue>, _ word: String) -> Bool { rows.allSatisfy { $0.value.starts(with: word.utf8) } }
        let (first, second, deleted, third) = (rows(operations[0]), rows(operations[2]), rows(operations[4]), rows(operations[5]))
        #expect(first.count == 50 && isAll(first, "old"))
        #expect(second.count == 50 && isAll(second[..<1], "new") && isAll(second[1...], "old"))
        #expect(deleted.count == 9 && isAll(deleted, "old") && third.count == 41)
        #expect(response?.header?.revision == 52)
    }

    /// All bytes are sent before the last range is looked at.
    @Test func aTransactionMayEndWithAnEmptyRange() throws {
        var member = try filled()
        let operations = [operation(.requestPut(put(10, "new"))), operation(.requestRange(fiveKeys)), operation(.requestRange(noKeys))]
        let ticket = member.send(.txn, PB.TxnRequest.with { $0.success = operations })
        member.advance(.milliseconds(50))
        let response = try member.whole(ticket, PB.TxnResponse.self)
        #expect(response?.responses.count == 3)
    }

    @Test func aClientThatLosesTheAnswerLearnsThatItsChangesWereMade() throws {
        var member = try filled()
        let operations = [operation(.requestPut(put(10, "new"))), operation(.requestRange(all))]
        let ticket = member.send(.txn, PB.TxnRequest.with { $0.success = operations })
        member.send(.put, put(11, "new"))
        member.send(.compact, PB.CompactionRequest.with { $0.revision = 53 })
        member.advance(.seconds(61))
        member.signal(.partTaken, ticket: ticket)
        let text = member.failure(ticket)?.text
        #expect(text?.hasPrefix("etcdserver: the changes were made, but the answer is lost: ") == true)
    }
}
