/// A fault's requirement beyond processes and signals. The raw value is shown if it is missing.
enum Need: String, Sendable {
    case cuts = "network namespaces, or loopback addresses and /proc for a proxy (Linux)"
    case mounts = "a mount table of its own"
    case throttle = "the blkio controller of version 1 control groups, as root"
    case fakeClock = "libfaketime"
}
