/// Keeps clients out of the peer port, where users and roles do not apply, if clients and members share an authority.
///
/// A certificate that the client port would accept passes only if a member could serve with it. The member list plays no part, because a lagging
/// member has to accept a new one.
struct MemberCertificateRule {
    private let ofClients: CertificatePool
    private let ofMembers: [Certificate]

    init(authoritiesOfClients: [Certificate], ofMembers: [Certificate]) {
        ofClients = CertificatePool(authoritiesOfClients)
        self.ofMembers = ofMembers
    }

    /// Why the other members take `chain`, which begins with its owner's certificate, for a client's. Nil if they do not.
    func refusal(of chain: [Certificate], now: CertificateTime) -> String? {
        func isValid(_ chain: [Certificate], _ purpose: ChainSearch.Purpose, _ trusted: CertificatePool) -> Bool {
            (try? ChainSearch.verify(chain, for: purpose, trusted: trusted, now: now)) != nil
        }
        var hosts: Certificate.Hosts = chain[0].hosts
        // cfssl writes an empty name for the list [""], which its guides give to clients.
        hosts.names.removeAll(where: \.isEmpty)
        let (trusted, hasHost): (CertificatePool, Bool) = (CertificatePool(ofMembers), !hosts.isEmpty)
        if hasHost, isValid(chain, .server, trusted) { return nil }
        // The members' authority may be an intermediate one of the clients, which a client would leave out here.
        guard isValid(chain, .client, trusted), isValid(chain + ofMembers, .client, ofClients) else { return nil }
        return "\(TLSFailure.shortened(chain[0].subject.text)) \(hasHost ? "does not allow server use" : "names no host"), so it is taken for a "
            + "client's: clients and members share a CA. Give each member a certificate with its host and serverAuth, or list the members' common "
            + "names in --peer-cert-allowed-cn on all members"
    }
}
