#include "CLinuxCards.h"

#ifdef __linux__
#include <linux/if_link.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <stddef.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static const struct rtattr *find(const struct rtattr *first, int length, unsigned short type) {
    for (const struct rtattr *attribute = first; RTA_OK(attribute, length); attribute = RTA_NEXT(attribute, length)) {
        if ((attribute->rta_type & NLA_TYPE_MASK) == type) return attribute;
    }
    return NULL;
}

static const char *text_of(const struct rtattr *attribute) {
    return attribute && memchr(RTA_DATA(attribute), 0, RTA_PAYLOAD(attribute)) ? RTA_DATA(attribute) : "";
}

/// Copies the beginning of an attribute. Returns false if it is missing or too short.
static bool copy(const struct rtattr *attribute, void *value, size_t size) {
    if (!attribute || RTA_PAYLOAD(attribute) < size) return false;
    memcpy(value, RTA_DATA(attribute), size);
    return true;
}

/// Returns false if the message has no counters.
static bool read_card(const struct nlmsghdr *head, struct clinux_card *card) {
    if (head->nlmsg_type != RTM_NEWLINK || head->nlmsg_len < NLMSG_LENGTH(sizeof(struct ifinfomsg))) return false;
    const struct ifinfomsg *const message = NLMSG_DATA(head);
    const struct rtattr *const first = IFLA_RTA(message);
    const int length = (int)IFLA_PAYLOAD(head);
    struct {
        uint64_t received_packets, sent_packets, received, sent;
    } counters;
    if (!copy(find(first, length, IFLA_STATS64), &counters, sizeof counters)) return false;
    const struct rtattr *const details = find(first, length, IFLA_LINKINFO);
    const char *const kind = details ? text_of(find(RTA_DATA(details), (int)RTA_PAYLOAD(details), IFLA_INFO_KIND)) : "";
    *card = (struct clinux_card){
        .name = text_of(find(first, length, IFLA_IFNAME)),
        .kind = message->ifi_type == ARPHRD_PPP ? "ppp" : kind,
        .index = message->ifi_index,
        .is_linked_outside = find(first, length, IFLA_LINK_NETNSID) != NULL,
        .is_loopback = message->ifi_flags & IFF_LOOPBACK,
        .sent = counters.sent,
        .received = counters.received,
    };
    copy(find(first, length, IFLA_MASTER), &card->master, sizeof card->master);
    copy(find(first, length, IFLA_LINK), &card->link, sizeof card->link);
    return true;
}

static bool read_cards(int netlink, void *context, void (*visit)(void *, const struct clinux_card *)) {
    union {
        struct nlmsghdr head;
        char bytes[32768];
    } answer;
    for (;;) {
        int length = (int)recv(netlink, &answer, sizeof answer, MSG_TRUNC);
        if (length <= 0 || length > (int)sizeof answer) return false;
        for (const struct nlmsghdr *head = &answer.head; NLMSG_OK(head, length); head = NLMSG_NEXT(head, length)) {
            if (head->nlmsg_type == NLMSG_ERROR || head->nlmsg_flags & NLM_F_DUMP_INTR) return false;
            if (head->nlmsg_type == NLMSG_DONE) return true;
            struct clinux_card card;
            if (read_card(head, &card)) visit(context, &card);
        }
    }
}

bool clinux_list_cards(void *context, void (*visit)(void *context, const struct clinux_card *)) {
    const struct {
        struct nlmsghdr head;
        struct ifinfomsg body;
    } question = {.head = {.nlmsg_len = sizeof question, .nlmsg_type = RTM_GETLINK, .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP}};
    const int netlink = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
    if (netlink < 0) return false;
    const bool is_complete =
        send(netlink, &question, sizeof question, 0) == sizeof question && read_cards(netlink, context, visit);
    close(netlink);
    return is_complete;
}
#else
bool clinux_list_cards(void *context, void (*visit)(void *context, const struct clinux_card *)) { return false; }
#endif
