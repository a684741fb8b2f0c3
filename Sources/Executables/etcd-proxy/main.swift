import EtcdPlatform
import Proxy

Signals.block()
ProxyProgram.run(Array(CommandLine.arguments.dropFirst()))
