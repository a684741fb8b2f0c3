import CommandLine
import EtcdctlCommands

CrashReport.install()
VisiblePasswords.mask()
EtcdctlProgram.run(Array(Swift.CommandLine.arguments.dropFirst()))
