import CommandLine
import DiscoveryService
import EtcdSystem

CrashReport.install()
VisiblePasswords.mask()
Signals.block()
DiscoveryProgram.run(Array(Swift.CommandLine.arguments.dropFirst()))
