import Allowance
import Foundation
import NodeSettings
import Primitives
import Runtime

/// Asks the operator of a new node how much the node may send, since Potluck cannot decide this by itself.
enum LimitQuestions {
    /// Returns the answers as settings. Nil if the limits are already set, or if there is no terminal to ask on.
    /// - Parameter given: the settings from the command line.
    static func ask(_ given: [String: String], in data: String) -> [String: String]? {
        let environment = ProcessInfo.processInfo.environment
        let limits = [Settings.Key.allowance, Settings.Key.share]
        let isGiven = limits.contains {
            given[$0.rawValue] != nil || environment[$0.environmentVariable]?.isEmpty == false
        }
        guard !isGiven, !LocalNode.exists(in: data), Terminal.canAsk else { return nil }
        return ask(ask: Terminal.ask) { answers in
            let all = given.merging(answers) { $1 }
            do throws(SettingsError) {
                return .success(try Settings(overrides: all, environment: environment, data: data))
            } catch {
                return .failure(error)
            }
        }
    }

    /// - Parameters:
    ///   - ask: shows a question and returns the answer; nil at the end of the input.
    ///   - check: returns the settings that result from the answers, or the error if an answer is not valid.
    static func ask(
        ask: (String) -> String?, check: ([String: String]) -> Result<Settings, SettingsError>
    ) -> [String: String] {
        var answers: [String: String] = [:]
        func settle(_ key: Settings.Key, _ question: String) -> Settings? {
            while let answer = ask(question)?.trimmingCharacters(in: .whitespaces) {
                let value =
                    answer.isEmpty
                    ? nil : key == Settings.Key.allowance && !answer.contains("/") ? answer + "/month" : answer
                answers[key.rawValue] = value
                switch check(answers) {
                case .success(let settings): return settings
                case .failure(let error): Terminal.remark("\(error)")
                }
            }
            answers[key.rawValue] = nil
            return nil
        }
        let monthly = settle(
            Settings.Key.allowance, "How much may this machine send in a month? Ask your provider. [10GB]")
        guard let monthly, monthly.allowance.limit < BillingTerms.unlimited else { return answers }
        _ = settle(Settings.Key.share, "How much of that may Potluck send? The rest stays yours. [\(monthly.share)]")

        return answers
    }

    /// Asks how the provider counts, and returns the answers as settings. The end of the input leaves the defaults.
    static func askHowToCount(_ settings: Settings) -> [String: String] {
        var answers: [String: String] = [:]
        guard settings.allowance.limit < BillingTerms.unlimited else { return answers }
        func ask(_ question: String) -> String? {
            Terminal.ask(question)?.trimmingCharacters(in: .whitespaces).lowercased()
        }
        while settings.allowance.period == .month, settings.periodStarts == nil, answers.isEmpty {
            guard let day = ask("On which day does your provider's month begin? [1]") else { return answers }
            if day.isEmpty { break }
            do {
                _ = try Settings.file(overrides: [Settings.Key.periodStarts.rawValue: day])
                answers[Settings.Key.periodStarts.rawValue] = day
            } catch {
                Terminal.remark("\(error)")
            }
        }
        let question = "Count what the rest of this machine sends too, and send less when it needs more? [Y/n]"
        while settings.interface == nil, let answer = ask(question) {
            if ["", "y", "yes"].contains(answer) { answers[Settings.Key.interface.rawValue] = "auto" }
            if ["", "y", "yes", "n", "no"].contains(answer) { break }
        }
        return answers
    }
}
