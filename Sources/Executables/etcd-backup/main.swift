import BackupService
import CommandLine
import EtcdPlatform

CrashReport.install()
Signals.block()
BackupProgram.run(Array(Swift.CommandLine.arguments.dropFirst()))
