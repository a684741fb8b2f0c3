import DiscoveryService
import EtcdPlatform

Signals.block()
DiscoveryProgram.run(Array(CommandLine.arguments.dropFirst()))
