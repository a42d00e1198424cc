/*
 * Returns each packet of a TUN device to the kernel after a fixed delay. See DelayedNetwork.java.
 *
 *   delay <device> <microseconds>
 *
 * The device exists until the process ends. Not every kernel has netem.
 */
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

enum { MTU = 9000, CAPACITY = 1024, NANOS_PER_SECOND = 1000000000 };

/* A ring of the packets in transit. While it is full, further packets wait in the device. */
static struct packet {
    int64_t due;
    ssize_t length;
    char bytes[MTU];
} ring[CAPACITY];

static int64_t now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (int64_t)time.tv_sec * NANOS_PER_SECOND + time.tv_nsec;
}

static int create_device(const char *name) {
    struct ifreq request = {.ifr_flags = IFF_TUN | IFF_NO_PI};
    snprintf(request.ifr_name, IFNAMSIZ, "%s", name);
    int device = open("/dev/net/tun", O_RDWR);
    if (device < 0 || ioctl(device, TUNSETIFF, &request) < 0) {
        err(1, "Failed to create the TUN device %s", name);
    }
    return device;
}

static void relay(int device, int64_t delay) {
    for (uint64_t received = 0, sent = 0;;) {
        struct packet *oldest = sent < received ? &ring[sent % CAPACITY] : NULL;
        int64_t remaining = oldest ? oldest->due - now() : 0;
        if (oldest && remaining <= 0) {
            if (write(device, oldest->bytes, oldest->length) < 0) {
                err(1, "Failed to write a packet");
            }
            sent++;
            continue;
        }
        struct timespec timeout = {remaining / NANOS_PER_SECOND, remaining % NANOS_PER_SECOND};
        struct pollfd input = {.fd = device, .events = POLLIN};
        nfds_t inputs = received - sent < CAPACITY ? 1 : 0;
        if (!oldest || ppoll(&input, inputs, &timeout, NULL) > 0) {
            struct packet *next = &ring[received++ % CAPACITY];
            next->length = read(device, next->bytes, MTU);
            next->due = now() + delay;
            if (next->length < 0) {
                err(1, "Failed to read a packet");
            }
        }
    }
}

int main(int count, char **arguments) {
    if (count != 3) {
        errx(2, "Usage: delay <device> <microseconds>");
    }
    if (sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){.sched_priority = 1}) < 0) {
        warn("Without real-time priority, the delay will grow with the load");
    }
    int device = create_device(arguments[1]);
    puts("ready");
    fflush(stdout);
    relay(device, atoll(arguments[2]) * 1000);
}
