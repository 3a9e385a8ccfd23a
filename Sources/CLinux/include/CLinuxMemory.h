#pragma once

/// Makes the allocator keep little unused memory. Call this once, when a node starts.
void clinux_allocate_sparingly(void);

/// Gives freed memory back to the system.
void clinux_release_freed_memory(void);

/// Lets go of the read-only pages of the program and its libraries. Most were needed only to start; the others are
/// mapped again from the page cache when they are used.
void clinux_release_program_pages(void);
