import EtcdBase
import EtcdNetwork
import EtcdSystem
import Testing

@Suite struct DNSAnswerTests {
    private let question = DNSQuestion("a.test", .service)
    /// An alias, and a service at `m.a.test:2380` whose name ends with a pointer to the question.
    private let records: [UInt8] = [
        0xC0, 12, 0, 5, 0, 1, 0, 0, 0, 9, 0, 2, 0xC0, 14,
        0xC0, 14, 0, 33, 0, 1, 0, 0, 0, 9, 0, 10, 0, 1, 0, 2, 9, 76, 1, 109, 0xC0, 12,
    ]

    private func message(flags: UInt16 = 0x8180, count: UInt8 = 0, _ records: [UInt8] = []) -> [UInt8] {
        var bytes = question.message(id: 7, usesEDNS: false)
        (bytes[2], bytes[3], bytes[7]) = (UInt8(flags >> 8), UInt8(flags & 255), count)
        return bytes + records
    }

    private func read(_ message: [UInt8]) -> DNSAnswer? { DNSAnswer(message, to: question, id: 7) }

    @Test func `records are found behind aliases and pointers`() {
        #expect(read(message(count: 2, records)) == .records([.service(ServiceRecord(target: "m.a.test", port: 2380, priority: 1, weight: 2))]))
    }

    @Test(
        arguments: [
            (0x8183, .records([])), (0x8180, .records([])), (0x8380, .truncated), (0x8181, .notUnderstood), (0x8182, .refused), (0x8185, .refused),
            (0x8100, .refused),
        ] as [(UInt16, DNSAnswer)])
    func `the header says whether another server has to be asked`(flags: UInt16, answer: DNSAnswer) {
        #expect(read(message(flags: flags)) == answer)
    }

    @Test func `the answer to another question is none`() {
        #expect(read(message(flags: 0x0100)) == nil)
        #expect(DNSAnswer(message(), to: question, id: 8) == nil)
        #expect(DNSAnswer(message(), to: DNSQuestion("b.test", .service), id: 7) == nil)
        #expect(DNSAnswer(message(), to: DNSQuestion("a.test", .ipv4), id: 7) == nil)
    }

    @Test func `a name that points to itself is malformed`() {
        #expect(read(message(count: 1, [0xC0, UInt8(message().count)] + records.dropFirst(2))) == .malformed)
    }

    @Test func `a message that is cut or has any byte changed is read without harm`() {
        let whole = message(count: 2, records)
        for position in whole.indices {
            #expect([nil, .malformed].contains(read(Array(whole.prefix(position)))))
            for byte in UInt8.min...UInt8.max {
                var changed = whole
                changed[position] = byte
                guard case .records(let found)? = read(changed) else { continue }
                for case .service(let service) in found { #expect(service.target.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F }) }
            }
        }
    }
}
