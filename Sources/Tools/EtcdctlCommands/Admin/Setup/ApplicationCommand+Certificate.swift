import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdNetwork
import EtcdSystem
import EtcdWire
import KeyTools
import MemberFlags
import TextFormats

/// `add-application --certificate` and `--root`.
extension ApplicationCommand {
    /// Without a prefix and without `isRoot`, the application's role has to exist.
    func addCertificate(prefix: String?, isRoot: Bool) throws(ExitError) {
        guard name.count <= CertificateUser.applicationLengthMax else {
            throw .arguments("\(GoText.quote(name)) is too long for a certificate: use up to \(CertificateUser.applicationLengthMax) characters")
        }
        if !isRoot { try checkRole(prefix) }
        let signer = authorities.newest
        let user = CertificateUser(name, signedBy: signer)
        let issued = try withFiles {
            try signer.issue(name: user.name, unit: MachineCredentials.unitOfUsers, hosts: [], until: signer.owner.notAfter)
        }
        try checkIsNoPeer(issued)
        // An application may be reading the earlier files, and their user has to be deleted separately.
        let folder = ["cert.pem", "key.pem"].allSatisfy { Files.stamp("\(name)/\($0)") == nil } ? name : try withFiles { try Files.unusedName(name) }
        try HandedFiles.makeFolder(folder)
        let authority = try HandedFiles.write(authorities, as: folder + "/ca.pem")
        try HandedFiles.write(String(issued.text.dropFirst(issued.certificateText.count)), to: folder + "/key.pem")
        try HandedFiles.write(issued.certificateText, to: folder + "/cert.pem", isSecret: false)
        try admin.patiently("add \(user.name)") { client throws(ClientError) in
            if let prefix { try grant(prefix, client) }
            if try !client.userList().users.contains(user.name) { _ = try client.userAdd(user.name, password: nil) }
            _ = try client.userGrantRole(user.name, isRoot ? "root" : name)
        }
        let urls = try endpoints()
        let rights = isRoot ? "has the role root" : prefix.map { "may read and write the keys under \(GoText.quote($0))" } ?? "has the role \(name)"
        var lines = [
            "The user \(user.name) \(rights)",
            "Its certificate is in \(folder)/cert.pem, its key in \(folder)/key.pem, and the CA's certificate in \(authority)",
        ]
        if isRoot {
            lines.append(
                "kube-apiserver: --etcd-servers=\(urls) --etcd-cafile=\(authority) --etcd-certfile=\(folder)/cert.pem --etcd-keyfile=\(folder)/key.pem"
            )
            lines.append("etcdctl: --endpoints=\(urls) --cacert=\(authority) --cert=\(folder)/cert.pem --key=\(folder)/key.pem")
        } else {
            lines.append("Endpoints: \(urls)")
        }
        Terminal.print((lines + ["To revoke the certificate, run: etcdctl user delete \(user.name)"]).map { $0 + "\n" }.joined())
    }

    /// The certificate gets all rights of the role, so a role with other rights must not pass for the prefix.
    private func checkRole(_ prefix: String?) throws(ExitError) {
        let (permissions, users) = try admin.patiently("ask for the roles") { client throws(ClientError) in
            (try client.roleList().roles.contains(name) ? client.roleGet(name).perm : nil, try client.userList().users)
        }
        guard let prefix else {
            guard permissions == nil else { return }
            throw .refusal("the cluster has no role \(name), so give a prefix, as in: add-application \(name) /\(name)/ --certificate")
        }
        let isOwn = Files.stamp(name) != nil && users.contains { $0 == name || CertificateUser($0)?.application == name }
        guard !isOwn, permissions?.contains(where: { $0.key != Array(prefix.utf8) }) == true else { return }
        throw .refusal(
            "the role \(name) has rights to other keys than \(GoText.quote(prefix)). Choose another name, or leave out the prefix to give the "
                + "certificate that role as it is")
    }

    /// Upstream etcd admits every certificate of its CA to the peer port, where no role applies.
    private func checkIsNoPeer(_ issued: KeyedCertificate) throws(ExitError) {
        let answering = machine.survey().map(\.url)
        let ours = machine.peers.states(at: answering)
        var tls = credentials.peerTLS
        tls.texts[credentials.memberFile] = issued.text
        let admitting = PeerSurvey(as: tls, from: credentials.settings.source).ask(answering.filter { ours[$0] == nil })
        guard let first = admitting.first else { return }
        throw .refusal("the member at \(first.url.text) would admit this certificate as a peer, with access to all data. Migrate that member first")
    }
}
