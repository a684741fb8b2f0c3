import BackupService
import CommandLine
import EtcdSystem

CrashReport.install()
VisiblePasswords.mask()
Signals.block()
BackupProgram.run(Array(Swift.CommandLine.arguments.dropFirst()))
