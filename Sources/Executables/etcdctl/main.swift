import CommandLine
import EtcdctlCommands

CrashReport.install()
EtcdctlProgram.run(Array(Swift.CommandLine.arguments.dropFirst()))
