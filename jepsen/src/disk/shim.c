/* Preloaded into a node, this library makes chosen calls on the node's files fail or take longer, and shifts its wall
 * clock. The harness and the node both map a small file: the harness writes its settings there, and the library its
 * counters. `shim.rs` has the same layout.
 *
 * The faults of disks affect only regular files with a descriptor above 2. The node's log has a fault of its own.
 * It shifts only the time of day, never the monotonic clock that timers use. The memory allocator reads the clock while
 * it starts, so the clock functions must neither allocate nor look up symbols: they call the kernel directly. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#define SECOND 1000000000LL
#define PATH_BYTES 512
#define LOG_BLOCKED 1
#define LOG_HAS_BLOCKED 2
#define LOG_POLL_US 10000

struct control {
  _Atomic uint32_t syncs_to_fail;  /* this many syncs still fail with EIO */
  _Atomic uint32_t sync_delay_ms;  /* every sync takes this much longer */
  _Atomic uint32_t write_errno;    /* every write fails with this error, unless it is 0 */
  _Atomic uint32_t syncs_failed;   /* counter */
  _Atomic uint32_t syncs_delayed;  /* counter */
  _Atomic uint32_t writes_failed;  /* counter */
  _Atomic int64_t clock_offset_ns; /* added to the time of day */
  _Atomic uint32_t clock_reads;    /* counter: reads of the time of day while the offset is not 0 */
  _Atomic uint32_t log_state;      /* 0, or LOG_BLOCKED, which becomes LOG_HAS_BLOCKED with the first write */
  char failing_paths[PATH_BYTES];  /* a shell pattern for the files whose syncs may fail; empty for all files */
  char failed_path[PATH_BYTES];    /* the file of the last failed sync */
};

static struct control *control;

__attribute__((constructor)) static void begin(void) {
  const char *path = getenv("JEPSEN_SHIM");
  if (!path) return;
  int fd = open(path, O_RDWR | O_CLOEXEC);
  if (fd < 0) return;
  void *at = mmap(NULL, sizeof(struct control), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  close(fd);
  if (at != MAP_FAILED) control = at;
}

static int concerned(int fd) {
  struct stat s;
  return control && fd > 2 && fstat(fd, &s) == 0 && S_ISREG(s.st_mode);
}

/* Whether this file gets one of the failures that are left. */
static int takes_failure(int fd) {
  uint32_t left = atomic_load(&control->syncs_to_fail);
  if (!left) return 0;
  char link[32], path[PATH_BYTES] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  if (readlink(link, path, sizeof path - 1) < 0) return 0;
  if (control->failing_paths[0] && fnmatch(control->failing_paths, path, 0) != 0) return 0;
  while (left > 0)
    if (atomic_compare_exchange_weak(&control->syncs_to_fail, &left, left - 1)) {
      memcpy(control->failed_path, path, sizeof path);
      atomic_fetch_add(&control->syncs_failed, 1);
      return 1;
    }
  return 0;
}

/* Whether this sync must fail. If not, waits for the delay that is set. */
static int sync_fails(int fd) {
  if (!control || (!control->syncs_to_fail && !control->sync_delay_ms) || !concerned(fd)) return 0;
  if (takes_failure(fd)) {
    errno = EIO;
    return 1;
  }
  uint32_t delay = control->sync_delay_ms;
  if (delay) {
    atomic_fetch_add(&control->syncs_delayed, 1);
    usleep(delay * 1000);
  }
  return 0;
}

/* Lets a write to the log wait like one to a full pipe. */
static void wait_for_log(int fd) {
  if (!control || fd != STDERR_FILENO) return;
  uint32_t blocked = LOG_BLOCKED;
  atomic_compare_exchange_strong(&control->log_state, &blocked, LOG_HAS_BLOCKED);
  while (control->log_state) usleep(LOG_POLL_US);
}

static int write_fails(int fd) {
  wait_for_log(fd);
  uint32_t reason = control ? control->write_errno : 0;
  if (!reason || !concerned(fd)) return 0;
  atomic_fetch_add(&control->writes_failed, 1);
  errno = (int)reason;
  return 1;
}

static int now(clockid_t clock, struct timespec *at) {
  int result = (int)syscall(SYS_clock_gettime, clock, at);
  int64_t offset = control && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) ? control->clock_offset_ns : 0;
  if (result == 0 && offset) {
    atomic_fetch_add(&control->clock_reads, 1);
    int64_t ns = at->tv_nsec + offset % SECOND;
    at->tv_sec += offset / SECOND + (ns >= SECOND) - (ns < 0);
    at->tv_nsec = ns + (ns < 0 ? SECOND : 0) - (ns >= SECOND ? SECOND : 0);
  }
  return result;
}

int clock_gettime(clockid_t clock, struct timespec *at) { return now(clock, at); }
int gettimeofday(struct timeval *restrict at, void *restrict zone) {
  (void)zone;
  struct timespec precise;
  int result = now(CLOCK_REALTIME, &precise);
  if (result == 0) *at = (struct timeval){precise.tv_sec, precise.tv_nsec / 1000};
  return result;
}
time_t time(time_t *at) {
  struct timespec precise;
  if (now(CLOCK_REALTIME, &precise) != 0) return -1;
  if (at) *at = precise.tv_sec;
  return precise.tv_sec;
}

#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

int fsync(int fd) { return sync_fails(fd) ? -1 : REAL(fsync)(fd); }
int fdatasync(int fd) { return sync_fails(fd) ? -1 : REAL(fdatasync)(fd); }
/* A call without flags does not touch the disk, so it cannot fail. RocksDB makes one for each new file, to test whether
 * the kernel has this system call, and ignores its errors. */
int sync_file_range(int fd, off_t at, off_t length, unsigned flags) {
  return flags && sync_fails(fd) ? -1 : REAL(sync_file_range)(fd, at, length, flags);
}
ssize_t write(int fd, const void *from, size_t length) {
  static __typeof__(&write) real;
  if (!real) real = REAL(write);
  return write_fails(fd) ? -1 : real(fd, from, length);
}
ssize_t writev(int fd, const struct iovec *from, int count) {
  static __typeof__(&writev) real;
  if (!real) real = REAL(writev);
  return write_fails(fd) ? -1 : real(fd, from, count);
}
ssize_t pwrite64(int fd, const void *from, size_t length, off64_t at) {
  static __typeof__(&pwrite64) real;
  if (!real) real = REAL(pwrite64);
  return write_fails(fd) ? -1 : real(fd, from, length, at);
}
