import CommandLine
import Confd
import EtcdSystem

CrashReport.install()
VisiblePasswords.mask()
Signals.block()
ConfdProgram.run(Array(Swift.CommandLine.arguments.dropFirst()), calledAs: Swift.CommandLine.arguments.first ?? "")
