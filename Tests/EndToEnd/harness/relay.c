// Carries IP packets between the tun devices of network namespaces, with delay, loss and line speeds, because not every
// kernel has netem. It reads commands from its input, answers each with one byte, and ends when its input does.
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <sched.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/queue.h>
#include <time.h>
#include <unistd.h>

// Times are in milliseconds. No host has the number INPUT.
enum { INPUT = 0, HOSTS = 256, LARGEST_PACKET = 1500, LONGEST_QUEUE = 50, SLOTS = 4096 };

// As `Relay` in machines.py writes it.
struct command {
    enum { ATTACH, LINE, PATH } kind;
    int host;
    union {
        struct { double process; } attach;
        struct { double up, down; } line;
        struct { double other, delay, loss, mtu; } path;
    };
};

struct packet {
    STAILQ_ENTRY(packet) link;
    enum { ON_PATH, ON_LAST_LINE } stage;
    int receiver, length;
    uint8_t bytes[];
};

struct line { double bytes_per_millisecond, busy_until; };

static struct { int device; struct line up, down; } hosts[HOSTS];
static struct path { double delay, loss, mtu; } paths[HOSTS][HOSTS];
// A timing wheel: the packets that are due in each millisecond from `tick` on.
static STAILQ_HEAD(, packet) wheel[SLOTS];
static int64_t tick;
static int in_flight, poller;

static int checked(int result, const char *what) {
    if (result < 0) err(1, "%s", what);
    return result;
}

static int64_t milliseconds(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

static void watch(int descriptor, int host) {
    struct epoll_event event = {.events = EPOLLIN, .data.u32 = host};
    checked(epoll_ctl(poller, EPOLL_CTL_ADD, descriptor, &event), "epoll_ctl");
}

// Creates the device `wan` in the namespace of a process.
static void attach(int host, int process) {
    char name[40];
    snprintf(name, sizeof name, "/proc/%d/ns/net", process);
    int namespace = checked(open(name, O_RDONLY), name);
    checked(setns(namespace, CLONE_NEWNET), "setns");
    close(namespace);
    struct ifreq request = {.ifr_name = "wan", .ifr_flags = IFF_TUN | IFF_NO_PI};
    hosts[host].device = checked(open("/dev/net/tun", O_RDWR | O_NONBLOCK), "/dev/net/tun");
    checked(ioctl(hosts[host].device, TUNSETIFF, &request), "TUNSETIFF");
    watch(hosts[host].device, host);
}

static void obey(void) {
    struct command command;
    if (read(STDIN_FILENO, &command, sizeof command) != sizeof command) exit(0);
    switch (command.kind) {
    case ATTACH:
        attach(command.host, command.attach.process);
        break;
    case LINE:
        hosts[command.host].up.bytes_per_millisecond = command.line.up;
        hosts[command.host].down.bytes_per_millisecond = command.line.down;
        break;
    case PATH:
        if (command.path.delay > SLOTS / 2) errx(1, "a path may take at most %d ms each way", SLOTS / 2);
        paths[command.host][(int)command.path.other] = paths[(int)command.path.other][command.host] =
            (struct path){command.path.delay, command.path.loss, command.path.mtu};
        break;
    }
    checked(write(STDOUT_FILENO, "\n", 1), "write");
}

static void release(struct packet *packet) {
    free(packet);
    in_flight--;
}

// The packet is due `delay` after it has left the line. A full queue drops it.
static void transmit(struct packet *packet, struct line *line, double delay) {
    if (line->busy_until > tick + LONGEST_QUEUE) {
        release(packet);
        return;
    }
    if (line->busy_until < tick) line->busy_until = tick;
    line->busy_until += packet->length / line->bytes_per_millisecond;
    STAILQ_INSERT_TAIL(&wheel[(int64_t)(line->busy_until + delay) % SLOTS], packet, link);
}

static void receive(int sender) {
    uint8_t bytes[LARGEST_PACKET];
    for (int length; (length = read(hosts[sender].device, bytes, sizeof bytes)) > 0;) {
        // A host's number is the fourth byte of its IPv4 address, and the sixth of its IPv6 address.
        int receiver = bytes[0] >> 4 == 4 ? bytes[16 + 3] : bytes[24 + 5];
        // A path that was never set has an MTU of 0.
        struct path path = paths[sender][receiver];
        if (length > path.mtu || drand48() < path.loss) continue;
        struct packet *packet = malloc(sizeof *packet + length);
        if (!packet) err(1, "malloc");
        *packet = (struct packet){.stage = ON_PATH, .receiver = receiver, .length = length};
        memcpy(packet->bytes, bytes, length);
        in_flight++;
        transmit(packet, &hosts[sender].up, path.delay);
    }
}

static void advance(int64_t now) {
    for (; tick < now; tick++) {
        for (struct packet *packet; (packet = STAILQ_FIRST(&wheel[tick % SLOTS]));) {
            STAILQ_REMOVE_HEAD(&wheel[tick % SLOTS], link);
            if (packet->stage == ON_PATH) {
                packet->stage = ON_LAST_LINE;
                transmit(packet, &hosts[packet->receiver].down, 0);
            } else {
                // A device that is down loses the packet.
                (void)!write(hosts[packet->receiver].device, packet->bytes, packet->length);
                release(packet);
            }
        }
    }
}

int main(void) {
    for (int slot = 0; slot < SLOTS; slot++) STAILQ_INIT(&wheel[slot]);
    srand48(1);
    poller = checked(epoll_create1(0), "epoll_create1");
    watch(STDIN_FILENO, INPUT);
    for (tick = milliseconds();;) {
        struct epoll_event events[HOSTS];
        int count = epoll_wait(poller, events, HOSTS, in_flight ? 1 : -1);
        advance(milliseconds());
        for (int index = 0; index < count; index++) {
            if (events[index].data.u32 == INPUT) obey();
            else receive(events[index].data.u32);
        }
    }
}
