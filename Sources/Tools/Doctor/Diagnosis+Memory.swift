/// Each member accepts the writes that fit into its own memory and quota, but all members have to apply them.
extension Diagnosis {
    /// Machines of the same size report slightly different amounts of memory.
    private static let memoryShareMin: Double = 0.9

    mutating func checkQuotas() {
        let known: [(member: Member, bytes: Double)] = answering.compactMap { member in member.metrics?[.quota].map { (member, $0) } }
        guard let highest = known.map(\.bytes).max(), case let smaller = known.filter({ $0.bytes < highest }), !smaller.isEmpty else { return }
        let evidence: String =
            "the members have different quotas: " + known.map { "\($0.member.label) has \(Self.count($0.bytes)) bytes" }.joined(separator: ", ")
        let cure: String = "Give all members the same --quota-backend-bytes. Otherwise it depends on the member whether a write is accepted."
        findings.append(Finding(.unequalQuotas, .warning, smaller.map(\.member.id), evidence, cure: cure))
    }

    mutating func checkMemoryLimits() {
        let known: [(member: Member, bytes: Double)] = answering.compactMap { member in member.metrics?[.memoryLimit].map { (member, $0) } }
        guard let highest = known.map(\.bytes).max() else { return }
        let smaller: [UInt64] = known.filter { $0.bytes < Self.memoryShareMin * highest }.map(\.member.id)
        guard !smaller.isEmpty else { return }
        let sizes: [String] = known.map { "\($0.member.label) has \(Self.count($0.bytes / Double(1 << 20))) MiB" }
        let evidence: String = "the members have different memory limits: " + sizes.joined(separator: ", ")
        let cure: String =
            "Give all members the same memory limit. A member with more memory accepts writes that can make the kernel kill a member with less. "
            + "See docs/reference/resources.md, \"Memory\"."
        findings.append(Finding(.unequalMemory, .warning, smaller, evidence, cure: cure))
    }
}
