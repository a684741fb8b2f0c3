import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire
import KeyTools
import MemberFlags
import Offline
import Restoration
import TextFormats

/// `etcd-admin add-application`: a user with a role for one prefix, and a folder with what the application needs to connect.
enum ApplicationCommand {
    static var command: Command {
        Command(
            "add-application <name> <prefix>", "Give an application its user, its prefix, a password and the CA's certificate",
            text: """
                Creates a user and a role with this name, which may read and write the keys under the prefix. It writes the files
                password and ca.pem to a new folder with the same name. The application needs no certificate of its own.
                """, examples: "etcd-admin add-application patroni /service/"
        ) { invocation throws(ExitError) in
            guard invocation.arguments.count == 2, !invocation.arguments[1].isEmpty else {
                throw .arguments("give the application's name and the prefix of its keys, as in: add-application patroni /service/")
            }
            try add(invocation.arguments[0], prefix: invocation.arguments[1], AdminContext(invocation))
        }
    }

    private static func add(_ name: String, prefix: String, _ admin: AdminContext) throws(ExitError) {
        guard MachineSettings.isName(name), name != "root" else {
            throw .arguments("\(GoText.quote(name)) cannot be an application's name: use letters, digits, dots, dashes and underscores, and not root")
        }
        let credentials: MachineCredentials = try Machine.withCredentials(admin, for: "add-application").1
        guard !credentials.settings.isInsecure else { throw .refusal("this cluster was founded with --insecure, so applications need no login") }
        let authorities: MachineAuthorities = try offline { () throws(ToolError) in try reported { try credentials.authorities() } }
        let password: String = try password(of: name, admin)
        let file: String = try HandedFiles.write(authorities, as: name + "/ca.pem")
        try admin.patiently("add \(name)") { client throws(ClientError) in
            if try !client.roleList().roles.contains(name) { _ = try client.roleAdd(name) }
            _ = try client.roleGrantPermission(name, .prefix(Array(prefix.utf8)), .readwrite)
            if try !client.userList().users.contains(name) { _ = try client.userAdd(name, password: password) }
            _ = try client.userGrantRole(name, name)
        }
        let endpoints: [String] = try admin.members().members.filter { !$0.isLearner }.flatMap(\.clientURLs).ordered()
        Terminal.print(
            """
            The user \(name) may read and write the keys under \(GoText.quote(prefix))
            Its password is in \(name)/password, and the CA's certificate in \(file)
            Endpoints: \(endpoints.joined(separator: ","))

            """)
    }

    /// The file is written before the user is added, so that an interrupted command can be repeated. No existing user's password is changed.
    private static func password(of name: String, _ admin: AdminContext) throws(ExitError) -> String {
        let file: String = name + "/password"
        let (hasUser, hasRole): (Bool, Bool) = try admin.patiently("ask for the users") { client throws(ClientError) in
            (try client.userList().users.contains(name), try client.roleList().roles.contains(name))
        }
        let saved: String? = (try? Variables.password(inFile: file, namedBy: file)).flatMap { $0.isEmpty ? nil : $0 }
        if let saved, try hasUser ? isAccepted(saved, for: name, admin) : true { return saved }
        guard !hasUser, !hasRole else {
            throw .refusal(
                "the cluster has a \(hasUser ? "user" : "role") \(name), and \(file) does not have its password. Choose another name, or set a new "
                    + "password with `etcdctl user passwd \(name)`")
        }
        try offline { () throws(ToolError) in
            guard Files.stamp(name) == nil else { return }
            try reported { try Files.makeDirectory(name, permissions: 0o755) }
            try FileOwner.giveToOwnerOfFolder(name)
        }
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
