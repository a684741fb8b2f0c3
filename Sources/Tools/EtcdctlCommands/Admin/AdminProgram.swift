import CommandLine
import EtcdSystem
import Glibc
import KeyTools

/// `etcd-admin`: procedures of several steps, each as one command that waits, tries again and can be repeated. It is the service of that name in the
/// Compose files. It connects as `etcdctl` does, and is a program of its own because that one has exactly etcd's commands.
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
                "etcd-admin", "Found a cluster, change its members, save snapshots, and restore members or whole clusters",
                text: """
                    It connects with the flags of etcdctl, and their ETCDCTL_ variables. A command that was interrupted can be run again.

                    Without --founders, --joiners and --data-dirs, it manages the one member that its ETCD_ variables or
                    /etc/default/etcd describe, and finds the members on the other machines by itself.
                    """,
                examples: """
                    docker compose run --rm etcd-admin add-learner etcd3
                    docker compose run --rm etcd-admin restore backup.db
                    """, persistentFlags: EtcdctlProgram.globalFlags + AdminContext.flags,
                children: [
                    ApplicationCommand.command, LearnerCommands.add, NameCommands.add, KeptCommands.discard, InitCommand.command,
                    InviteCommand.command, JoinCommand.command, KeptCommands.list, MoveCommand.command, LearnerCommands.promote,
                    KeptCommands.putBack, MemberRemoval.command, NameCommands.remove, ClusterRestore.command, MemberRestore.command,
                    RotationCommand.command, SaveCommand.command, StartupCheck.command,
                ]), style: .sections(version: Release.etcd, apiVersion: Release.api))
    }
}
