// Swift cannot call libcurl's variadic option functions. So this file has a plain function for each kind of argument.
#pragma once

#include <curl/curl.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>

static inline CURLcode curl_set_long(CURL *handle, CURLoption option, long value) {
    return curl_easy_setopt(handle, option, value);
}

static inline CURLcode curl_set_offset(CURL *handle, CURLoption option, curl_off_t value) {
    return curl_easy_setopt(handle, option, value);
}

static inline CURLcode curl_set_string(CURL *handle, CURLoption option, const char *value) {
    return curl_easy_setopt(handle, option, value);
}

static inline CURLcode curl_set_pointer(CURL *handle, CURLoption option, void *value) {
    return curl_easy_setopt(handle, option, value);
}

static inline CURLcode curl_set_list(CURL *handle, CURLoption option, struct curl_slist *value) {
    return curl_easy_setopt(handle, option, value);
}

/// Lets a transfer end without waiting for its DNS look-up. Otherwise libcurl blocks the thread until the look-up ends,
/// and with it all other transfers. Has no effect before libcurl 7.87.
static inline CURLcode curl_set_quick_exit(CURL *handle) {
#if LIBCURL_VERSION_NUM >= 0x075700
    if (curl_version_info(CURLVERSION_NOW)->version_num >= 0x075700) return curl_easy_setopt(handle, CURLOPT_QUICK_EXIT, 1L);
#endif
    (void)handle;
    return CURLE_OK;
}

/// Allows only `http` and `https`, also after a redirect. The successors of these options need libcurl 7.85.
static inline CURLcode curl_allow_only_http(CURL *handle) {
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
    const long protocols = CURLPROTO_HTTP | CURLPROTO_HTTPS;
    const CURLcode code = curl_easy_setopt(handle, CURLOPT_PROTOCOLS, protocols);
    return code != CURLE_OK ? code : curl_easy_setopt(handle, CURLOPT_REDIR_PROTOCOLS, protocols);
#pragma GCC diagnostic pop
}

/// For the callbacks that move bytes: headers, bodies received, bodies sent.
static inline CURLcode curl_set_transfer_callback(CURL *handle, CURLoption option, curl_read_callback value) {
    return curl_easy_setopt(handle, option, value);
}

/// Sets the callback that creates the socket of each connection. It is given the address to connect to.
static inline CURLcode curl_set_open_socket_callback(CURL *handle, curl_opensocket_callback value) {
    return curl_easy_setopt(handle, CURLOPT_OPENSOCKETFUNCTION, value);
}

/// Sets the callback that closes a socket when its connection ends. The callback above has created the socket.
static inline CURLcode curl_set_close_socket_callback(CURL *handle, curl_closesocket_callback value) {
    return curl_easy_setopt(handle, CURLOPT_CLOSESOCKETFUNCTION, value);
}

/// Sets the callback that can refuse each request. It is given the remote address of the new or reused connection.
static inline CURLcode curl_set_prerequest_callback(CURL *handle, curl_prereq_callback value) {
    return curl_easy_setopt(handle, CURLOPT_PREREQFUNCTION, value);
}

/// Sets the callback that is called before a host's name is looked up.
static inline CURLcode curl_set_lookup_callback(CURL *handle, curl_resolver_start_callback value) {
    return curl_easy_setopt(handle, CURLOPT_RESOLVER_START_FUNCTION, value);
}

/// Writes the IP address in network order and returns its length in bytes: 4, 16, or 0 for another family.
static inline int curl_address_bytes(const struct curl_sockaddr *address, unsigned char *bytes) {
    if (address->family == AF_INET) {
        memcpy(bytes, &((const struct sockaddr_in *)&address->addr)->sin_addr, 4);
        return 4;
    }
    if (address->family == AF_INET6) {
        memcpy(bytes, &((const struct sockaddr_in6 *)&address->addr)->sin6_addr, 16);
        return 16;
    }
    return 0;
}

static inline CURLcode curl_get_long(CURL *handle, CURLINFO info, long *value) {
    return curl_easy_getinfo(handle, info, value);
}

static inline CURLcode curl_get_string(CURL *handle, CURLINFO info, const char **value) {
    return curl_easy_getinfo(handle, info, value);
}

static inline CURLcode curl_get_pointer(CURL *handle, CURLINFO info, void **value) {
    return curl_easy_getinfo(handle, info, value);
}

static inline CURLMcode curl_multi_set_long(CURLM *multi, CURLMoption option, long value) {
    return curl_multi_setopt(multi, option, value);
}

/// The outcome of a finished transfer. `message->data` is a union; libcurl uses only this member of it.
static inline CURLcode curl_result(const CURLMsg *message) {
    return message->data.result;
}

/// The server's last status; 0 if there is none.
static inline long curl_response_code(CURL *handle) {
    long code = 0;
    curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &code);
    return code;
}
