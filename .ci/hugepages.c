// Lays Python's objects into huge pages. `run` preloads it; a program that is no Python is as it was.
//
// Python asks for its memory a megabyte at a time, which is too little for Linux to use huge pages.
// Tests of whole clusters reach all over a gigabyte, and take about 6 % less time with them.
#include <stdlib.h>
#include <sys/mman.h>

enum { ARENA = 1 << 20, HUGE_PAGE = 2 << 20 };

// Arenas that nobody uses; each begins with the address of the next. The GIL guards them.
static void *spare;

static void give(void *context, void *memory, size_t size) {
  if (size != ARENA) {
    free(memory);
    return;
  }
  *(void **)memory = spare;
  spare = memory;
}

static void *take(void *context, size_t size) {
  // The stacks of frames are asked for here too.
  if (size != ARENA) return calloc(1, size);
  if (!spare) {
    char *page = aligned_alloc(HUGE_PAGE, HUGE_PAGE);
    if (!page) return NULL;
    madvise(page, HUGE_PAGE, MADV_HUGEPAGE);
    for (int at = 0; at < HUGE_PAGE; at += ARENA) give(context, page + at, ARENA);
  }
  void *arena = spare;
  spare = *(void **)arena;
  return arena;
}

// A PyObjectArenaAllocator.
static struct {
  void *context;
  void *(*alloc)(void *, size_t);
  void (*free)(void *, void *, size_t);
} allocator = {NULL, take, give};

void PyObject_SetArenaAllocator(void *) __attribute__((weak));

__attribute__((constructor)) static void install(void) {
  if (PyObject_SetArenaAllocator) PyObject_SetArenaAllocator(&allocator);
}
