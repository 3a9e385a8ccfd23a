import Workers

/// The workers of the checks that an operator can have repeated.
struct RepeatableChecks {
    let reachability = Worker(spacing: DialBackService.pause)
    let proxy = Worker(spacing: .seconds(1))
    let networkName = Worker(spacing: DialBackService.pause)
}
