import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire
import KeyTools
import MemberFlags
import TextFormats

/// `etcd-admin add-application`: a user with a role for one prefix, and a folder with what the application needs to connect.
struct ApplicationCommand {
    static var command: Command {
        Command(
            "add-application <name> [prefix]", "Give an application its user, its prefix, and a password or a certificate",
            text: """
                Creates a user and a role with this name, which may read and write the keys under the prefix. It writes the files
                password and ca.pem to a new folder with the same name.

                With --certificate or --root, it writes cert.pem and key.pem instead of a password. Each certificate has a user of its
                own, and deleting that user revokes it. For a further certificate of the same application, leave out the prefix.
                """,
            examples: "etcd-admin add-application patroni /service/\netcd-admin add-application kube-apiserver --root",
            flags: [
                .bool("certificate", "log in with a certificate instead of a password"),
                .bool("root", "like --certificate, but with the role root instead of a prefix, for kube-apiserver and administrators"),
            ]
        ) { invocation throws(ExitError) in
            let (words, isRoot) = (invocation.arguments, invocation.bool("root"))
            let hasCertificate = isRoot || invocation.bool("certificate")
            guard !isRoot || words.count < 2 else {
                throw .arguments("--root gives access to all keys, so leave out the prefix or use --certificate")
            }
            guard words.count == 2 && !words[1].isEmpty || words.count == 1 && hasCertificate else {
                throw .arguments("give the application's name and the prefix of its keys, as in: add-application patroni /service/")
            }
            let command = try ApplicationCommand(words[0], invocation)
            if hasCertificate { return try command.addCertificate(prefix: words.dropFirst().first, isRoot: isRoot) }
            try command.addPassword(prefix: words[1])
        }
    }

    let name: String
    let admin: AdminContext
    let machine: Machine
    let credentials: MachineCredentials
    let authorities: MachineAuthorities

    private init(_ name: String, _ invocation: Invocation) throws(ExitError) {
        guard MachineSettings.isName(name), name != "root" else {
            throw .arguments("\(GoText.quote(name)) cannot be an application's name: use letters, digits, dots, dashes and underscores, and not root")
        }
        (self.name, admin) = (name, try AdminContext(invocation))
        (machine, credentials) = try Machine.withCredentials(admin, for: "add-application")
        guard !credentials.settings.isInsecure else { throw .refusal("this cluster was founded with --insecure, so applications need no login") }
        authorities = try withFiles(credentials.authorities)
    }

    func grant(_ prefix: String, _ client: BlockingClient) throws(ClientError) {
        if try !client.roleList().roles.contains(name) { _ = try client.roleAdd(name) }
        _ = try client.roleGrantPermission(name, .prefix(Array(prefix.utf8)), .readwrite)
    }

    func endpoints() throws(ExitError) -> String {
        try admin.members().members.filter { !$0.isLearner }.flatMap(\.clientURLs).ordered().joined(separator: ",")
    }

    // MARK: With a password

    private func addPassword(prefix: String) throws(ExitError) {
        guard !machine.settings.clientSecurity.requiresClientCertificate else {
            throw .refusal("this cluster demands a certificate of every client, so add --certificate")
        }
        let password = try Self.password(of: name, admin)
        let file = try HandedFiles.write(authorities, as: name + "/ca.pem")
        try admin.patiently("add \(name)") { client throws(ClientError) in
            try grant(prefix, client)
            if try !client.userList().users.contains(name) { _ = try client.userAdd(name, password: password) }
            _ = try client.userGrantRole(name, name)
        }
        Terminal.print(
            """
            The user \(name) may read and write the keys under \(GoText.quote(prefix))
            Its password is in \(name)/password, and the CA's certificate in \(file)
            Endpoints: \(try endpoints())

            """)
    }

    /// The file is written before the user is added, so that an interrupted command can be repeated. No existing user's password is changed.
    private static func password(of name: String, _ admin: AdminContext) throws(ExitError) -> String {
        let file: String = name + "/password"
        let (hasUser, hasRole): (Bool, Bool) = try admin.patiently("ask for the users") { client throws(ClientError) in
            let users = try client.userList().users
            // The role of this application's certificates is no stranger's.
            let isOwnRole = users.contains { CertificateUser($0)?.application == name }
            return (users.contains(name), try client.roleList().roles.contains(name) && !isOwnRole)
        }
        let saved: String? = (try? Variables.password(inFile: file, namedBy: file)).flatMap { $0.isEmpty ? nil : $0 }
        if let saved, try hasUser ? isAccepted(saved, for: name, admin) : true { return saved }
        guard !hasUser, !hasRole else {
            throw .refusal(
                "the cluster has a \(hasUser ? "user" : "role") \(name), and \(file) does not have its password. Choose another name, or set a new "
                    + "password with `etcdctl user passwd \(name)`")
        }
        try HandedFiles.makeFolder(name)
        let password: String = RootPassword.random()
        try HandedFiles.write(password + "\n", to: file)
        return password
    }

    private static func isAccepted(_ password: String, for name: String, _ admin: AdminContext) throws(ExitError) -> Bool {
        try admin.patiently("log in as \(name)") { client throws(ClientError) in
            let own: BlockingClient = try BlockingClient(client.configuration)
            defer { own.close() }
            own.timeout = client.timeout
            do throws(ClientError) { try own.authenticate(user: name, password: password) } catch {
                guard error.isLoginRejected else { throw error }
                return false
            }
            return true
        }
    }
}
