import BackupService
import EtcdPlatform

Signals.block()
BackupProgram.run(Array(CommandLine.arguments.dropFirst()))
