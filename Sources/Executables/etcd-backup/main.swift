import BackupService
import CommandLine
import EtcdPlatform

CrashReport.install()
VisiblePasswords.mask()
Signals.block()
BackupProgram.run(Array(Swift.CommandLine.arguments.dropFirst()))
