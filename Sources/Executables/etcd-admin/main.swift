import EtcdctlCommands

AdminProgram.run(Array(CommandLine.arguments.dropFirst()))
