// What nearly every file of BoringSSL includes. Tests/Runner/build compiles it once for all of them.
#include <algorithm>
#include <array>
#include <atomic>
#include <bitset>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
