import CommandLine
import EtcdctlCommands

CrashReport.install()
VisiblePasswords.mask()
AdminProgram.run(Array(Swift.CommandLine.arguments.dropFirst()))
