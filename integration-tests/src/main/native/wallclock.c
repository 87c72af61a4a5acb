// SPDX-License-Identifier: Apache-2.0
// Offsets the wall clock of one process (LD_PRELOAD). The file WALL_CLOCK_OFFSET holds the current offset
// in seconds, as 8 bytes in native byte order. Monotonic clocks are not affected.
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static int64_t offset(void) {
  static volatile int64_t *mapped;
  if (mapped == nullptr) {
    const char *name = getenv("WALL_CLOCK_OFFSET");
    int file = name == nullptr ? -1 : open(name, O_RDONLY);
    void *at = file < 0 ? MAP_FAILED : mmap(nullptr, sizeof *mapped, PROT_READ, MAP_SHARED, file, 0);
    if (at == MAP_FAILED) {
      abort();
    }
    close(file);
    mapped = at;
  }
  return *mapped;
}

int clock_gettime(clockid_t id, struct timespec *out) {
  long result = syscall(SYS_clock_gettime, id, out);
  if (result == 0 && (id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE)) {
    out->tv_sec += offset();
  }
  return (int)result;
}

int gettimeofday(struct timeval *restrict out, void *restrict zone) {
  (void)zone;
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  out->tv_sec = now.tv_sec;
  out->tv_usec = now.tv_nsec / 1000;
  return 0;
}

time_t time(time_t *out) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  if (out != nullptr) {
    *out = now.tv_sec;
  }
  return now.tv_sec;
}
