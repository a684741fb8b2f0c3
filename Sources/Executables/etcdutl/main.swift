import CommandLine
import EtcdutlCommands

CrashReport.install()
EtcdutlProgram.run(Array(Swift.CommandLine.arguments.dropFirst()))
