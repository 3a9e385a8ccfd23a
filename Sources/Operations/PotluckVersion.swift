/// The version of Potluck.
public enum PotluckVersion {
    public static let version = "0.6.0"
    /// A member with an older version gets no readers and no copies.
    public static let oldestMember = "0.5.0"
}
