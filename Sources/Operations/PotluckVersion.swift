/// The version of Potluck.
public enum PotluckVersion {
    public static let version = "0.6.0"
}
