/*
 * A library to preload, which makes a process's syncs wait while a file exists. See FaultyHosts.java.
 *
 * The variables STALL_FDATASYNC and STALL_FSYNC name the file for each system call.
 */
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { POLL_MICROS = 2000 };

static void wait_while_stalled(const char *variable) {
    const char *path = getenv(variable);
    while (path != NULL && access(path, F_OK) == 0) {
        usleep(POLL_MICROS);
    }
}

int fdatasync(int file) {
    wait_while_stalled("STALL_FDATASYNC");
    return (int)syscall(SYS_fdatasync, file);
}

int fsync(int file) {
    wait_while_stalled("STALL_FSYNC");
    return (int)syscall(SYS_fsync, file);
}
