import CommandLine
import Confd
import EtcdPlatform

CrashReport.install()
Signals.block()
ConfdProgram.run(Array(Swift.CommandLine.arguments.dropFirst()), calledAs: Swift.CommandLine.arguments.first ?? "")
