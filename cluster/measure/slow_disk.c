// Makes the disk of a node slow, through LD_PRELOAD. While the file in SLOW_DISK_LOG exists, each pread takes 20 ms and
// adds a line to it: the process, the start and the end. RocksDB's background threads keep their speed.
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { DELAY_US = 20000 };

static double seconds(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec + now.tv_nsec / 1e9;
}

ssize_t pread(int file, void *buffer, size_t size, off_t offset) {
  char thread[16] = "";
  prctl(PR_GET_NAME, thread);
  const char *path = getenv("SLOW_DISK_LOG");
  int log = path && strncmp(thread, "rocksdb", 7) ? open(path, O_WRONLY | O_APPEND) : -1;

  if (log >= 0) {
    double start = seconds();
    usleep(DELAY_US);
    dprintf(log, "%d %f %f\n", getpid(), start, seconds());
    close(log);
  }
  return syscall(SYS_pread64, file, buffer, size, offset);
}
