/// The operator's commands may name a server with a private address. A password to the website must not lead there.
public enum PrivateAddresses {
    /// True in the task of such a request, and in the tasks that it starts.
    @TaskLocal public static var areForbidden = false
}
