import CommandLine
import EtcdPlatform
import Glibc

/// `etcd-admin`: procedures of several steps, each as one command that waits, tries again and can be repeated. It is the service "admin" of the compose
/// files. It connects as `etcdctl` does, and is a program of its own because that one has exactly etcd's commands.
package enum AdminProgram {
    /// `arguments` without the program's name.
    package static func run(_ arguments: [String]) -> Never {
        OutputVersion.check()
        OpenSSL.start()
        exit(make().run(arguments))
    }

    static func make() -> CommandTool {
        CommandTool(
            Command(
                "etcd-admin", "Add and promote learners, and restore members or whole clusters",
                text: "It connects with the flags of etcdctl, and their ETCDCTL_ variables. A command that was interrupted can be run again.",
                examples: """
                    docker compose run --rm admin add-learner etcd3
                    docker compose run --rm admin restore backup.db
                    """, persistentFlags: EtcdctlProgram.globalFlags + AdminContext.flags,
                children: [
                    LearnerCommands.add, KeptCommands.discard, KeptCommands.list, LearnerCommands.promote, KeptCommands.putBack,
                    ClusterRestore.command,
                    MemberRestore.command, StartupCheck.command,
                ]), style: .sections(version: Release.etcd, apiVersion: Release.api))
    }
}
