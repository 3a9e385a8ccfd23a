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
static inline void curl_set_quick_exit(CURL *handle) {
#if LIBCURL_VERSION_NUM >= 0x075700
    curl_easy_setopt(handle, CURLOPT_QUICK_EXIT, 1L);
#else
    (void)handle;
#endif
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

static inline int curl_blank_after_signing(CURL *handle, curl_infotype kind, char *text, size_t length, void *line) {
    static const char sign[] = "Server auth using AWS_SIGV4";
    if (kind == CURLINFO_TEXT && length >= strlen(sign) && memcmp(text, sign, strlen(sign)) == 0) {
        strchr(line, ':')[1] = 0;
    }
    return 0;
}

/// Before version 8.3, libcurl sends a given date with the signature and again with the other fields, which servers
/// refuse. Only its log runs between the two steps, so that removes the field's value. A request on a used connection
/// could be signed a second time.
static inline void curl_send_date_once(CURL *handle, struct curl_slist *fields) {
    while (fields && strstr(fields->data, "X-Amz-Date:") != fields->data) fields = fields->next;
    if (!fields || curl_version_info(CURLVERSION_NOW)->version_num >= 0x080300) return;
    curl_easy_setopt(handle, CURLOPT_DEBUGFUNCTION, curl_blank_after_signing);
    curl_easy_setopt(handle, CURLOPT_DEBUGDATA, fields->data);
    curl_easy_setopt(handle, CURLOPT_VERBOSE, 1L);
    curl_easy_setopt(handle, CURLOPT_FRESH_CONNECT, 1L);
    curl_easy_setopt(handle, CURLOPT_FORBID_REUSE, 1L);
}

/// The server's last status; 0 if there is none.
static inline long curl_response_code(CURL *handle) {
    long code = 0;
    curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &code);
    return code;
}
