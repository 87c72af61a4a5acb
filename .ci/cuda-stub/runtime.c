// SPDX-License-Identifier: Apache-2.0
// A stand-in for libcudart with two GPUs. It uses main memory and skips kernels, so answers are meaningless.
//
// The directory CUDA_STUB_STATE has a file `used.N` with the bytes that are allocated on GPU N. While it has a file
// `lost`, each synchronisation fails with an error from which CUDA does not recover. While it has a file `full`,
// each allocation fails.
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { SUCCESS = 0, OUT_OF_MEMORY = 2, ILLEGAL_ADDRESS = 700, GPUS = 2, HEADER_BYTES = 256 };
// The size of cudaDeviceProp in CUDA 12, and the offsets of the fields that ONNX Runtime and PyTorch read.
enum { PROPERTIES_BYTES = 1032, WARP_SIZE = 308, MAX_THREADS = 320, MAJOR = 360, PROCESSORS = 388 };

static thread_local int current;
static long used[GPUS];

static const char *state_file(char *path, size_t size, const char *name) {
  const char *directory = getenv("CUDA_STUB_STATE");
  snprintf(path, size, "%s/%s", directory ? directory : "/nonexistent", name);
  return path;
}

static int has_state(const char *name) {
  char path[4096];
  return access(state_file(path, sizeof path, name), F_OK) == 0;
}

static void account(int gpu, long bytes) {
  char path[4096];
  long total = __sync_add_and_fetch(&used[gpu], bytes);
  FILE *file = fopen(state_file(path, sizeof path, gpu ? "used.1" : "used.0"), "w");
  if (file) {
    fprintf(file, "%ld\n", total);
    fclose(file);
  }
}

int cudaMalloc(void **memory, size_t bytes) {
  long *header = has_state("full") ? nullptr : memalign(HEADER_BYTES, HEADER_BYTES + bytes);
  if (!header) return OUT_OF_MEMORY;
  memset(header, 0, HEADER_BYTES + bytes);
  header[0] = current;
  header[1] = bytes;
  account(current, bytes);
  *memory = (char *)header + HEADER_BYTES;
  return SUCCESS;
}

int cudaFree(void *memory) {
  if (memory) {
    long *header = (long *)((char *)memory - HEADER_BYTES);
    account(header[0], -header[1]);
    free(header);
  }
  return SUCCESS;
}

int cudaStreamSynchronize(void *stream) { return has_state("lost") ? ILLEGAL_ADDRESS : SUCCESS; }

int cudaGetDeviceProperties_v2(char *properties, int gpu) {
  memset(properties, 0, PROPERTIES_BYTES);
  *(int *)(properties + WARP_SIZE) = 32;
  *(int *)(properties + MAX_THREADS) = 1024;
  *(int *)(properties + MAJOR) = 8;
  *(int *)(properties + PROCESSORS) = 1;
  return SUCCESS;
}

const char *cudaGetErrorString(int error) {
  return error == ILLEGAL_ADDRESS ? "an illegal memory access was encountered" : "out of memory";
}

const char *cudaGetErrorName(int error) { return "cudaError"; }
int cudaGetDeviceCount(int *count) { *count = GPUS; return SUCCESS; }
int cudaGetDevice(int *gpu) { *gpu = current; return SUCCESS; }
int cudaSetDevice(int gpu) { current = gpu; return SUCCESS; }
int cudaMemGetInfo(size_t *left, size_t *total) { *left = *total = 8L << 30; return SUCCESS; }
int cudaMallocHost(void **memory, size_t bytes) { return (*memory = malloc(bytes)) ? SUCCESS : OUT_OF_MEMORY; }
int cudaFreeHost(void *memory) { free(memory); return SUCCESS; }
int cudaMemcpy(void *to, const void *from, size_t bytes) { memmove(to, from, bytes); return SUCCESS; }
int cudaMemcpyAsync(void *to, const void *from, size_t bytes) { return cudaMemcpy(to, from, bytes); }
int cudaStreamCreateWithFlags(void **stream) { *stream = used; return SUCCESS; }
int cudaStreamIsCapturing(void *stream, int *status) { *status = 0; return SUCCESS; }
int cudaDeviceGetStreamPriorityRange(int *least, int *greatest) { *least = 0; *greatest = -1; return SUCCESS; }
