/// What one certificate says about policies (RFC 5280 §4.2.1.4, .5, .11 and .14).
struct CertificatePolicies {
    var named: Set<ObjectID> = []
    /// The issuer's policies, and those that stand for them in the certificates below.
    var mappings: [(issuer: ObjectID, subject: ObjectID)] = []
    /// After so many further certificates a policy is required, mappings are forbidden, and "any policy" does not count.
    var requiredAfter: Int?
    var mappingsEndAfter: Int?
    var anyEndsAfter: Int?

    private static let any = ObjectID(2, 5, 29, 32, 0)

    /// Whether a policy holds from the top to the bottom of a chain, if one of its certificates requires that (RFC 5280 §6.1). The chain
    /// begins with the leaf and ends with the trusted certificate, whose own policies do not count.
    ///
    /// Every policy is welcome here, so only the lowest level of the RFC's tree is kept: the tree is empty exactly if that level is.
    static func areKept(by chain: [Certificate]) -> Bool {
        guard chain.count > 1 else { return true }
        var (untilRequired, untilNoMappings, untilNoAny) = (chain.count, chain.count, chain.count)
        var expected: Set = [any]
        for authority in chain.dropFirst().dropLast().reversed() {
            let own = authority.extensions.policies
            let valid = own.valid(among: expected, mayUseAny: untilNoAny > 0 || authority.isSelfIssued)
            expected = valid.subtracting(own.mappings.map(\.issuer))
            if untilNoMappings > 0, !own.named.isEmpty {
                if own.mappings.contains(where: { $0.issuer == any || $0.subject == any }) { return false }
                expected.formUnion(own.mappings.filter { valid.contains($0.issuer) || valid.contains(any) }.map(\.subject))
            }
            let step = authority.isSelfIssued ? 0 : 1
            untilRequired = min(untilRequired - step, own.requiredAfter ?? .max)
            untilNoMappings = min(untilNoMappings - step, own.mappingsEndAfter ?? .max)
            untilNoAny = min(untilNoAny - step, own.anyEndsAfter ?? .max)
        }
        let leaf = chain[0].extensions.policies
        let isRequired = untilRequired <= 1 || leaf.requiredAfter == 0
        return !isRequired || !leaf.valid(among: expected, mayUseAny: untilNoAny > 0).isEmpty
    }

    private func valid(among expected: Set<ObjectID>, mayUseAny: Bool) -> Set<ObjectID> {
        let valid = named.filter { $0 != Self.any && (expected.contains($0) || expected.contains(Self.any)) }
        return mayUseAny && named.contains(Self.any) ? valid.union(expected) : valid
    }
}
