import EtcdBase

/// Recognises members that have lost their data directory. Each directory gets a random number when it is made, and members send
/// theirs to each other.
///
/// A member that comes back with another number no longer knows what it has acknowledged and voted for, so that members that know
/// its old number refuse it. The first number of a member is accepted. Go members send none and are always accepted. The numbers are
/// stored on disk (`text`), because this member may be restarted before the other one comes back. Owned by the peer thread.
package struct Incarnations: Sendable, Equatable {
    package enum Verdict: Sendable, Equatable {
        case known
        /// This is the member's first number. `text` has changed and must be durable before messages of the member are accepted.
        case new
        /// The member must be refused with this text.
        case replaced(String)
    }

    private var numbers: [MemberID: UInt64]

    package init() { numbers = [:] }

    /// Lines `hex(member) hex16(number)`, ascending by member.
    package var text: String {
        numbers.ordered { $0.key < $1.key }.map { "\($0.key.hex) \(Self.hex16($0.value))\n" }.joined()
    }

    /// Nil if the text was not written by `text`. A damaged file is ignored as a whole.
    package init?(text: String) {
        numbers = [:]
        for line in text.split(separator: "\n") {
            let words = line.split(separator: " ")
            guard words.count == 2, let id = UInt64(words[0], radix: 16), let number = Self.number(words[1]) else { return nil }
            numbers[MemberID(id)] = number
        }
    }

    /// `member` is used for the text of a refusal. `isConfirmed`: the number comes from the member's own address. Anybody can send a request with any
    /// number, from which nothing is learnt.
    package mutating func judge(_ id: MemberID, number: UInt64, isConfirmed: Bool = true, member: MemberRecord?) -> Verdict {
        guard let known = numbers[id] else {
            guard isConfirmed else { return .known }
            numbers[id] = number
            return .new
        }
        if known == number { return .known }
        let member = member ?? MemberRecord(id: id, name: "", peerURLs: [])
        return .replaced(
            "member \(id.hex) (\"\(member.name)\") has come back with another data directory: what it has acknowledged is lost, and it could make "
                + "others lose it. It is refused. " + member.replacementAdvice(isRemoved: false)
                + ". If the whole cluster is to be restored from a snapshot instead, stop all of its members first")
    }

    package func number(of id: MemberID) -> UInt64? { numbers[id] }

    package func contains(number: UInt64) -> Bool { numbers.values.contains(number) }

    /// Removes the number of a removed member, whose id is never used again. Returns false if there was none.
    package mutating func forget(_ id: MemberID) -> Bool { numbers.removeValue(forKey: id) != nil }

    package static func hex16(_ number: UInt64) -> String { Hex.text(number, width: 16) }

    /// Reads `hex16`; nil for anything else.
    package static func number(_ text: some StringProtocol) -> UInt64? {
        guard text.utf8.count == 16, text.utf8.allSatisfy({ (48...57).contains($0) || (97...102).contains($0) }) else { return nil }
        return UInt64(text, radix: 16)
    }
}
