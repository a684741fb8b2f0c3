import CommandLine
import EtcdutlCommands

CrashReport.install()
VisiblePasswords.mask()
EtcdutlProgram.run(Array(Swift.CommandLine.arguments.dropFirst()))
