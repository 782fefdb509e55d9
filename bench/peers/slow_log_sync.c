// Preloaded into a broker: while the file STORE.syncs exists, each fdatasync of a file in
// STORE/commitlog takes 20 ms longer, and appends a line with its whole time in ms to that file.

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static double now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1e3 + now.tv_nsec / 1e6;
}

// Returns -1 if this sync is not to be delayed.
static int open_record(int descriptor) {
  char link[32], path[PATH_MAX] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
  if (readlink(link, path, sizeof path - 1) < 0) return -1;
  char* folder = strstr(path, "/commitlog/");
  if (folder == NULL) return -1;
  strcpy(folder, ".syncs");
  return open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
}

int fdatasync(int descriptor) {
  const double begin = now_ms();
  const int record = open_record(descriptor);
  const int result = (int)syscall(SYS_fdatasync, descriptor);
  const int reason = errno;
  if (record >= 0) {
    usleep(20000);
    dprintf(record, "%.3f\n", now_ms() - begin);
    close(record);
  }
  errno = reason;
  return result;
}
