#include <libxml/xmlversion.h>
// The system's headers of ICU conflict with Foundation's. Nothing that is used here depends on them.
#undef LIBXML_ICU_ENABLED

#include <libxml/HTMLparser.h>
#include <libxml/parser.h>

/// `xmlFree` is a global variable, which Swift does not let several threads use.
static inline void clibxml_free(void *memory) { xmlFree(memory); }
