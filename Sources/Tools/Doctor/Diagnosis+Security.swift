import EtcdBase
import EtcdSystem
import EtcdWire

/// The rules about certificates, the clocks on which they depend, and access without credentials.
extension Diagnosis {
    // MARK: Certificates

    private struct Sighting {
        let certificate: CertificateSummary
        let place: String
        var member: UInt64?
    }

    /// One finding for each certificate, wherever it is used.
    mutating func checkCertificates() {
        let all = sightings()
        var reported: Set<CertificateSummary> = []
        for certificate in all.map(\.certificate) where reported.insert(certificate).inserted {
            let left = Double(certificate.notAfter) - Double(facts.now)
            guard left < limits.certificateSeconds else { continue }
            let uses = all.filter { $0.certificate == certificate }
            let authority = self.cure(ofAuthorityEndingAt: certificate.notAfter)
            // A link has the later CA's name, and ends with the earlier CA.
            let subject = authority == nil ? certificate.subject : certificate.issuer
            let owner = subject.isEmpty ? "a certificate" : "the certificate of \"\(subject)\""
            let when = left > 0 ? "expires in \(Self.time(left))" : "expired \(Self.time(-left)) ago"
            let evidence = "\(owner) \(when): \(uses.map(\.place).joined(separator: ", "))"
            let renewal = "Replace the certificate; members reload it without a restart. See docs/guide/security.md, \"Renew certificates\"."
            let (cure, commands) = authority ?? (renewal, [])
            let members = Set(uses.compactMap(\.member)).ordered()
            findings.append(
                Finding(
                    left > 0 ? .certificateExpiring : .certificateExpired, left > 0 ? .warning : .critical, members, evidence, cure: cure,
                    commands: commands))
        }
        for listener in facts.listeners where listener.isTLS && listener.certificates.isEmpty {
            if facts.members.contains(where: { $0.id == listener.member && $0.metrics?[.certificateExpiry] != nil }) { continue }
            omit(.certificates, for: listener.member, "no handshake with \(listener.url): \(listener.failure ?? "no answer")")
        }
    }

    private func sightings() -> [Sighting] {
        var all = facts.listeners.flatMap { listener in
            listener.certificates.map { Sighting(certificate: $0, place: listener.url, member: listener.member) }
        }
        if let file = facts.identity { all += file.certificates.map { Sighting(certificate: $0, place: "\(file.flag) \(file.path)") } }
        if let file = facts.authorities {
            // A bundle may hold authorities that have signed nothing here, and an old certificate beside its renewal.
            for issuer in Set(all.map(\.certificate.issuer)).ordered() {
                guard let newest = file.certificates.filter({ $0.subject == issuer }).max(by: { $0.notAfter < $1.notAfter }) else { continue }
                all.append(Sighting(certificate: newest, place: "\(file.flag) \(file.path)"))
            }
        }
        for member in facts.members { all += toldCertificates(of: member, besides: all) }
        return all
    }

    /// Our members also tell of those that no handshake from here shows.
    private func toldCertificates(of member: Member, besides seen: [Sighting]) -> [Sighting] {
        var expiries = seen.filter { $0.member == member.id }.map { Double($0.certificate.notAfter) }
        let ownNow = Double(facts.now) + (member.clocks[.dateField]?.middle ?? 0)
        return member.metrics?.series[.certificateExpiry, default: []].compactMap { series in
            let expiry = ownNow + series.value
            guard !expiries.contains(where: { ($0 - expiry).magnitude < 600 }), let notAfter = Int64(exactly: expiry.rounded()) else { return nil }
            expiries.append(expiry)
            let place = "the \(series.label("certificate") ?? "TLS") certificate of \(member.label)"
            return Sighting(certificate: CertificateSummary(subject: "", issuer: "", notAfter: notAfter), place: place, member: member.id)
        } ?? []
    }

    // MARK: Clocks

    /// The difference at which etcd's members warn of each other.
    private static let clockSecondsMax = 1.0

    /// The right clock is the one that most others agree with; among equals, the nearest to the caller's.
    mutating func checkClocks() {
        guard facts.members.count > 1 else { return }
        var compared: Set<UInt64> = []
        for source in DoctorFacts.ClockOffset.Source.allCases {
            let clocks = facts.members.compactMap { member in member.clocks[source].map { (member: member, offset: $0) } }
            func rank(_ offset: DoctorFacts.ClockOffset) -> (Int, Double) {
                (clocks.count { $0.offset.distance(to: offset) <= Self.clockSecondsMax }, -offset.middle.magnitude)
            }
            guard clocks.count > 1, let right = clocks.max(by: { rank($0.offset) < rank($1.offset) }) else { continue }
            compared.formUnion(clocks.map(\.member.id))
            for (member, offset) in clocks where offset.distance(to: right.offset) > Self.clockSecondsMax && !has(.clockSkew, for: member.id) {
                let difference = offset.middle - right.offset.middle
                let evidence =
                    "its clock is \(Self.time(difference.magnitude)) \(difference > 0 ? "ahead of" : "behind") the clock "
                    + "of \(right.member.label) (the limit is \(Self.time(Self.clockSecondsMax)))"
                let cure = "Synchronize the machines' clocks. Consensus does not depend on them, but certificates, signed tokens and logs do."
                findings.append(
                    Finding(.clockSkew, .warning, [member.id], evidence, cure: cure, commands: commands(toSetClockOf: member)))
            }
        }
        for member in answering where !compared.contains(member.id) {
            omit(.clock, for: member.id, "this check needs a direct connection to it and to another member")
        }
    }

    // MARK: Access

    mutating func checkAccess() {
        let exposed = facts.listeners.filter(\.isExposed)
        for listener in exposed where listener.access == .unknown && answering.contains(where: { $0.id == listener.member }) {
            omit(.access, for: listener.member, "\(listener.url): \(listener.failure ?? "no answer")")
        }
        let open = exposed.filter { $0.access == .open }
        guard !open.isEmpty else { return }
        guard !isInPrivateNetwork else {
            let ports: String = open.allSatisfy(\.isPeer) ? "the peer ports require no certificate" : "the members require no credentials"
            return omit(.access, for: nil, "\(ports) in this container's network; who can reach that network can be checked only on the host")
        }
        let clients = open.filter { !$0.isPeer }.map(\.url).joined(separator: ", ")
        let peers = open.filter(\.isPeer).map(\.url).joined(separator: ", ")
        let ofPeers = "the peer port accepts requests without a certificate at \(peers)"
        guard !clients.isEmpty else {
            let cure =
                "Require certificates on the peer port (--peer-client-cert-auth): users and roles do not "
                + "apply. See docs/guide/security.md, \"TLS between members\"."
            return findings.append(Finding(.openPeerPort, .warning, [], ofPeers + ", and not only from its own machine", cure: cure))
        }
        let evidence = "the cluster is open: \(clients) can be used without a user or a certificate, and not only from its own machine"
        let cure =
            "Enable authentication, or require client certificates (--client-cert-auth), or listen on a loopback address only. "
            + "See docs/guide/security.md."
        let commands = ["etcdctl user add root", "etcdctl user grant-role root root", "etcdctl auth enable"]
        findings.append(Finding(.openCluster, .warning, [], evidence + (peers.isEmpty ? "" : "; " + ofPeers), cure: cure, commands: commands))
    }

    /// The caller is in a container, and the members have names without a domain, as the services of a compose file do.
    private var isInPrivateNetwork: Bool {
        // The member of single.yml has no peers, and keeps the default peer URL.
        let isSingleService: Bool = facts.compose != nil && facts.members.map(\.listed.peerURLs) == [["http://localhost:2380"]]
        let urls: [String] = facts.members.flatMap { isSingleService ? $0.listed.clientURLs : $0.listed.peerURLs }
        let hosts: [String] = urls.compactMap { try? TransportURL($0).host }
        return facts.isInContainer && !hosts.isEmpty && hosts.allSatisfy { $0 != "localhost" && !$0.contains(".") && !$0.contains(":") }
    }
}
