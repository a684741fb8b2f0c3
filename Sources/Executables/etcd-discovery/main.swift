import CommandLine
import DiscoveryService
import EtcdPlatform

CrashReport.install()
VisiblePasswords.mask()
Signals.block()
DiscoveryProgram.run(Array(Swift.CommandLine.arguments.dropFirst()))
