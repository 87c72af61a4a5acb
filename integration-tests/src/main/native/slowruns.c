// SPDX-License-Identifier: Apache-2.0
// Slows down model execution in one process (LD_PRELOAD). While the file SLOW_RUNS_FILE exists, timed waits
// take SLOW_RUNS_FACTOR times as long in threads whose names start with SLOW_RUNS_THREADS. The `timer`
// engine executes by waiting. Other threads are not affected.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

constexpr int64_t NANOS = 1'000'000'000;

// Longer waits are not model executions.
constexpr int64_t LONGEST = 2 * NANOS;

typedef int wait_function(pthread_cond_t *, pthread_mutex_t *, const struct timespec *);

static bool slowed(void) {
  static thread_local int chosen = -1;
  if (chosen < 0) {
    char name[16] = "";
    const char *threads = getenv("SLOW_RUNS_THREADS");
    prctl(PR_GET_NAME, name);
    if (threads == nullptr || strncmp(name, threads, strlen(threads)) != 0) {
      return false; // The thread may be named later.
    }
    chosen = 1;
  }
  const char *file = getenv("SLOW_RUNS_FILE");
  return file != nullptr && access(file, F_OK) == 0;
}

int pthread_cond_timedwait(pthread_cond_t *restrict condition, pthread_mutex_t *restrict mutex,
                           const struct timespec *restrict until) {
  static wait_function *real;
  if (real == nullptr) {
    real = (wait_function *)dlvsym(RTLD_NEXT, "pthread_cond_timedwait", "GLIBC_2.3.2");
    if (real == nullptr) {
      abort();
    }
  }
  if (!slowed()) {
    return real(condition, mutex, until);
  }
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  int64_t from = now.tv_sec * NANOS + now.tv_nsec;
  int64_t left = until->tv_sec * NANOS + until->tv_nsec - from;
  if (left <= 0 || left > LONGEST) {
    return real(condition, mutex, until);
  }
  const char *factor = getenv("SLOW_RUNS_FACTOR");
  int64_t end = from + left * (factor == nullptr ? 1 : atoll(factor));
  struct timespec later = {.tv_sec = end / NANOS, .tv_nsec = end % NANOS};
  return real(condition, mutex, &later);
}
