import CommandLine
import EtcdctlCommands

CrashReport.install()
AdminProgram.run(Array(Swift.CommandLine.arguments.dropFirst()))
