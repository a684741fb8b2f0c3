// `TextIO` is the optimized part of this module.
@_exported import TextIO
