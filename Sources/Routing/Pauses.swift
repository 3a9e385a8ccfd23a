extension Duration {
    /// How long a client should wait if a holder is still copying the file, or if a node is busy (a guess).
    public static let busyPause = Duration.seconds(2)
    /// How long a client should wait if no holder can be reached (a guess).
    public static let unreachablePause = Duration.seconds(30)
}
