import CommandLine
import DiscoveryService
import EtcdPlatform

CrashReport.install()
Signals.block()
DiscoveryProgram.run(Array(Swift.CommandLine.arguments.dropFirst()))
