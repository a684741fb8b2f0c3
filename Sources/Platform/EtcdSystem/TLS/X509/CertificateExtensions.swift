/// The extensions of a certificate that decide whether it is accepted (RFC 5280 §4.2).
struct CertificateExtensions {
    /// Nil without basic constraints.
    private(set) var isAuthority: Bool?
    /// How many authorities may stand between this one and a leaf.
    private(set) var intermediatesMax: Int?
    /// False if it names key usages, and signing certificates is not among them. No other key usage counts in Go.
    private(set) var maySignCertificates = true
    /// The extended key usages; empty: all.
    private(set) var purposes: [ObjectID] = []
    private(set) var names: [GeneralName] = []
    /// The alternative names as they are encoded; nil without the extension.
    private(set) var encodedNames: ArraySlice<UInt8>?
    private(set) var nameConstraints: NameConstraints?
    private(set) var policies = CertificatePolicies()
    /// Key identifiers only say which issuer to try first. Empty if there is none.
    private(set) var keyID: ArraySlice<UInt8> = []
    private(set) var issuerKeyID: ArraySlice<UInt8> = []
    /// A critical extension that is not understood, with which the certificate can be in no chain.
    private(set) var unhandled: ObjectID?

    /// The last numbers of those below 2.5.29.
    private enum Standard: UInt8 {
        case subjectKeyID = 14, keyUsage = 15, alternativeNames = 17, basicConstraints = 19, nameConstraints = 30, distributionPoints = 31
        case policies = 32, policyMappings = 33, authorityKeyID = 35, policyConstraints = 36, extendedKeyUsage = 37, inhibitAnyPolicy = 54

        private static let parent = ObjectID(2, 5, 29)

        init?(_ id: ObjectID) {
            guard id.encoded.dropLast() == Self.parent.encoded, let last = id.encoded.last else { return nil }
            self.init(rawValue: last)
        }
    }

    init() {}

    init(_ list: DERReader) throws(CertificateFault) {
        var list = list
        var seen: Set<ObjectID> = []
        while !list.isAtEnd {
            var entry = try list.enter()
            let id = try entry.identifier()
            let isCritical = try entry.flag()
            let contents = try entry.read(.octetString)
            guard seen.insert(id).inserted else { throw CertificateFault("certificate contains duplicate extension \(id)") }
            var isHandled = false
            if let kind = Standard(id) {
                if isCritical, kind == .subjectKeyID || kind == .authorityKeyID {
                    throw CertificateFault("key identifier incorrectly marked critical")
                }
                var value = DERReader(contents, part: "extension \(id)")
                isHandled = try take(kind, &value)
            }
            if isCritical, !isHandled { unhandled = id }
        }
    }

    /// Returns whether the extension is understood.
    private mutating func take(_ kind: Standard, _ value: inout DERReader) throws(CertificateFault) -> Bool {
        switch kind {
        case .subjectKeyID: keyID = try value.read(.octetString)
        case .authorityKeyID:
            var fields = try value.enter()
            issuerKeyID = try fields.readIfPresent(.field(0)) ?? []
        case .keyUsage:
            let bits = Array(try value.bits().prefix(2)) + [0, 0]
            maySignCertificates = bits[0] & 0x04 != 0 || bits[0] == 0 && bits[1] < 0x80
        case .extendedKeyUsage:
            var list = try value.enter()
            purposes = try list.list { entry throws(CertificateFault) in try entry.identifier() }
        case .basicConstraints:
            var fields = try value.enter()
            isAuthority = try fields.flag()
            if fields.isNext(.integer) { intermediatesMax = try fields.integer() }
            guard (intermediatesMax ?? 0) >= 0 else { throw value.malformed }
        case .alternativeNames:
            encodedNames = value.rest
            var list = try value.enter()
            names = try list.list(GeneralName.read).compactMap { $0 }
            guard names.allSatisfy(\.isWellFormed) else { throw value.malformed }
            return !names.isEmpty
        case .nameConstraints:
            let constraints = try NameConstraints(&value)
            nameConstraints = constraints
            return !constraints.hasUnknownKinds
        case .distributionPoints: try Self.checkDistributionPoints(value.enter())
        case .policies: try takePolicies(value.enter())
        case .policyMappings:
            var list = try value.enter()
            policies.mappings = try list.list { entry throws(CertificateFault) in
                var pair = try entry.enter()
                return (try pair.identifier(), try pair.identifier())
            }
        case .policyConstraints:
            var fields = try value.enter()
            if fields.isNext(.field(0)) { policies.requiredAfter = try Self.count(fields.integer(.field(0))) }
            if fields.isNext(.field(1)) { policies.mappingsEndAfter = try Self.count(fields.integer(.field(1))) }
        case .inhibitAnyPolicy: policies.anyEndsAfter = try Self.count(value.integer())
        }
        return true
    }

    private static func count(_ number: Int) -> Int? { number < 0 ? nil : number }

    private mutating func takePolicies(_ list: DERReader) throws(CertificateFault) {
        var list = list
        while !list.isAtEnd {
            var entry = try list.enter()
            guard policies.named.insert(try entry.identifier()).inserted else { throw entry.malformed }
        }
    }

    /// Nothing is fetched from them. Go reads only those that have a full name.
    private static func checkDistributionPoints(_ list: DERReader) throws(CertificateFault) {
        var list = list
        while !list.isAtEnd {
            var point = try list.enter()
            guard point.isNext(.group(0)) else { continue }
            var name = try point.enter(.group(0))
            _ = try name.read(.group(0))
        }
    }
}
