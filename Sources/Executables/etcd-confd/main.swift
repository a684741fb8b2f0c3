import Confd
import EtcdPlatform

Signals.block()
ConfdProgram.run(Array(CommandLine.arguments.dropFirst()), calledAs: CommandLine.arguments.first ?? "")
