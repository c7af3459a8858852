/* Preloaded into a node, this library breaks its connections to chosen ports. A port is unreachable while the directory
 * in BROKEN_LINKS has a file with its number. */
#define _GNU_SOURCE
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

static int is_broken(int fd) {
  struct sockaddr_in peer;
  socklen_t length = sizeof peer;
  if (getpeername(fd, (struct sockaddr *)&peer, &length) != 0 || peer.sin_family != AF_INET) return 0;

  char path[4096];
  snprintf(path, sizeof path, "%s/%d", getenv("BROKEN_LINKS"), ntohs(peer.sin_port));
  if (access(path, F_OK) != 0) return 0;
  errno = EHOSTUNREACH;
  return 1;
}

ssize_t send(int fd, const void *bytes, size_t length, int flags) {
  return is_broken(fd) ? -1 : syscall(SYS_sendto, fd, bytes, length, flags, NULL, 0);
}

ssize_t sendmsg(int fd, const struct msghdr *message, int flags) {
  return is_broken(fd) ? -1 : syscall(SYS_sendmsg, fd, message, flags);
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
  return is_broken(fd) ? -1 : syscall(SYS_writev, fd, parts, count);
}
