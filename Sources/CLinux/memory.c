#define _GNU_SOURCE
#include "CLinuxMemory.h"

#include <stdlib.h>
#ifdef __GLIBC__
#include <link.h>
#include <malloc.h>
#include <sys/mman.h>
#include <unistd.h>
#endif

void clinux_allocate_sparingly(void) {
#ifdef __GLIBC__
    // Tasks move between threads, and what is freed in one thread's arena is of no use in another.
    mallopt(M_ARENA_MAX, 2);
    mallopt(M_MMAP_THRESHOLD, 1 << 20);
    mallopt(M_TRIM_THRESHOLD, 2 << 20);
#endif
}

void clinux_release_freed_memory(void) {
#ifdef __GLIBC__
    malloc_trim(0);
#endif
}

#ifdef __GLIBC__
static int release_read_only(struct dl_phdr_info *object, size_t size, void *context) {
    (void)size, (void)context;
    const ElfW(Phdr) *const end = object->dlpi_phdr + object->dlpi_phnum;
    // If the loader has changed the code, the file no longer has the same bytes.
    for (const ElfW(Phdr) *segment = object->dlpi_phdr; segment < end; segment++) {
        if (segment->p_type != PT_DYNAMIC) continue;
        for (const ElfW(Dyn) *entry = (const void *)(object->dlpi_addr + segment->p_vaddr); entry->d_tag; entry++) {
            if (entry->d_tag == DT_TEXTREL || (entry->d_tag == DT_FLAGS && entry->d_un.d_val & DF_TEXTREL)) return 0;
        }
    }
    const uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);
    for (const ElfW(Phdr) *segment = object->dlpi_phdr; segment < end; segment++) {
        if (segment->p_type != PT_LOAD || segment->p_flags & PF_W) continue;
        const uintptr_t start = object->dlpi_addr + segment->p_vaddr;
        const uintptr_t first = (start + page - 1) / page * page, last = (start + segment->p_filesz) / page * page;
        if (first < last) (void)madvise((void *)first, last - first, MADV_DONTNEED);
    }
    return 0;
}
#endif

void clinux_release_program_pages(void) {
#ifdef __GLIBC__
    dl_iterate_phdr(release_read_only, NULL);
#endif
}
