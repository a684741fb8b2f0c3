import EtcdBase
import EtcdSystem
import MemberFlags

/// Decides which DNS records are founding members, and which of them is this one (`--discovery-srv`).
///
/// Members' ids follow from the texts in the records, which all members read alike. So every record is a member with one address, also where
/// its name does not resolve yet. (etcd leaves those out, and members may then found different clusters.)
struct FoundersInDNS {
    /// An address of a member, with the numeric ones that its name stands for.
    struct Place: Equatable {
        var url: TransportURL
        var addresses: [SocketAddress]

        /// With the numeric addresses, for messages.
        var text: String {
            let numeric = addresses.map(\.description)
            return numeric == [url.address] ? url.text : "\(url.text) (\(numeric.isEmpty ? "does not resolve" : numeric.joined(separator: ", ")))"
        }

        func isSame(_ other: Place) -> Bool {
            guard url.port == other.url.port else { return false }
            return url.host.lowercased() == other.url.host.lowercased() || addresses.contains(where: other.addresses.contains)
        }
    }

    struct Problem: Error, Equatable { let text: String }

    let name: String
    /// This member's own.
    let advertised: [Place]
    /// Certificates are checked against the authorities that the system trusts: only the domain's owner has one for a host below it.
    let domainOfCertificates: String?
    /// The name of the records that list members without TLS, for messages.
    let plainRecords: String

    /// Members other than this one have no name, because the records have none.
    func members(_ records: [Place]) throws(Problem) -> [EtcdConfiguration.Member] {
        guard !records.isEmpty else { throw Problem(text: "there are no SRV records of members") }
        let schemes = Set(advertised.map(\.url.scheme))
        // A host may be listed with and without TLS; this member's own addresses say which of the two the cluster uses.
        let founders = records.filter { record in
            schemes.contains(record.url.scheme)
                || !records.contains { schemes.contains($0.url.scheme) && $0.url.host.lowercased() == record.url.host.lowercased() }
        }
        let own = founders.filter { record in advertised.contains { $0.isSame(record) } }
        guard let me = own.first else {
            throw Problem(text: "cannot find local etcd member \"\(name)\" in SRV records: none of them has an address that it advertises")
        }
        guard own.count == 1 else {
            throw Problem(
                text: "\(own.count) SRV records are for this member (\(own.map(\.url.text).joined(separator: ", "))), and the other members treat "
                    + "them as \(own.count) members: keep one of them")
        }
        guard schemes.contains(me.url.scheme) else {
            throw Problem(
                text: "bootstrap at \(me.url.text) from DNS has scheme mismatch with expected peer "
                    + "\(advertised.map(\.url.text).joined(separator: ", ")): correct the record, or --initial-advertise-peer-urls")
        }
        // Nothing proves who answers there, and anybody may have forged the record.
        if me.url.isTLS, let plain = founders.first(where: { !$0.url.isTLS }) {
            throw Problem(
                text: "the record \(plainRecords) names \(plain.url.address), a member without TLS, and this member uses TLS (\(me.url.text)): "
                    + "delete that record, or list the member with those that use TLS")
        }
        if let domain = domainOfCertificates?.lowercased() {
            for founder in founders where founder.url.isTLS && founder.url.host.lowercased() != domain {
                guard !founder.url.host.lowercased().hasSuffix("." + domain) else { continue }
                throw Problem(
                    text: "\(founder.url.host) is not a host in \(domain), so it could come from a forged record; specify the members' CA with "
                        + "--peer-trusted-ca-file")
            }
        }
        return founders.map { EtcdConfiguration.Member(name: $0 == me ? name : "", peerURLs: [$0.url]) }
    }
}
