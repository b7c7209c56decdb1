// SwiftPM can embed files too, but writes each byte as a number, which the Swift compiler needs a minute to read.

#include "PageFiles.h"

#include <string.h>

// The compiler of every supported toolchain has #embed, which is standard only from C23 on.
#pragma clang diagnostic ignored "-Wc23-extensions"

static const struct {
    const char *name;
    const unsigned char *text;
} files[] = {
    {"actions.js", (const unsigned char[]){
        #embed "../Pages/Assets/actions.js" suffix(, 0)
    }},
    {"answers.js", (const unsigned char[]){
        #embed "../Pages/Assets/answers.js" suffix(, 0)
    }},
    {"api.js", (const unsigned char[]){
        #embed "../Pages/Assets/api.js" suffix(, 0)
    }},
    {"backup.js", (const unsigned char[]){
        #embed "../Pages/Assets/backup.js" suffix(, 0)
    }},
    {"bluesky.js", (const unsigned char[]){
        #embed "../Pages/Assets/bluesky.js" suffix(, 0)
    }},
    {"changes.js", (const unsigned char[]){
        #embed "../Pages/Assets/changes.js" suffix(, 0)
    }},
    {"checking.js", (const unsigned char[]){
        #embed "../Pages/Assets/checking.js" suffix(, 0)
    }},
    {"client.js", (const unsigned char[]){
        #embed "../Pages/Assets/client.js" suffix(, 0)
    }},
    {"columns.js", (const unsigned char[]){
        #embed "../Pages/Assets/columns.js" suffix(, 0)
    }},
    {"common.js", (const unsigned char[]){
        #embed "../Pages/Assets/common.js" suffix(, 0)
    }},
    {"console.css", (const unsigned char[]){
        #embed "../Pages/Assets/console.css" suffix(, 0)
    }},
    {"console.js", (const unsigned char[]){
        #embed "../Pages/Assets/console.js" suffix(, 0)
    }},
    {"contacts.js", (const unsigned char[]){
        #embed "../Pages/Assets/contacts.js" suffix(, 0)
    }},
    {"curve.js", (const unsigned char[]){
        #embed "../Pages/Assets/curve.js" suffix(, 0)
    }},
    {"dataset.css", (const unsigned char[]){
        #embed "../Pages/Assets/dataset.css" suffix(, 0)
    }},
    {"duties.js", (const unsigned char[]){
        #embed "../Pages/Assets/duties.js" suffix(, 0)
    }},
    {"followers.js", (const unsigned char[]){
        #embed "../Pages/Assets/followers.js" suffix(, 0)
    }},
    {"group.js", (const unsigned char[]){
        #embed "../Pages/Assets/group.js" suffix(, 0)
    }},
    {"icon.svg", (const unsigned char[]){
        #embed "../Pages/Assets/icon.svg" suffix(, 0)
    }},
    {"identity.js", (const unsigned char[]){
        #embed "../Pages/Assets/identity.js" suffix(, 0)
    }},
    {"layout.js", (const unsigned char[]){
        #embed "../Pages/Assets/layout.js" suffix(, 0)
    }},
    {"lists.js", (const unsigned char[]){
        #embed "../Pages/Assets/lists.js" suffix(, 0)
    }},
    {"live.js", (const unsigned char[]){
        #embed "../Pages/Assets/live.js" suffix(, 0)
    }},
    {"madeup.js", (const unsigned char[]){
        #embed "../Pages/Assets/madeup.js" suffix(, 0)
    }},
    {"network.js", (const unsigned char[]){
        #embed "../Pages/Assets/network.js" suffix(, 0)
    }},
    {"notes.js", (const unsigned char[]){
        #embed "../Pages/Assets/notes.js" suffix(, 0)
    }},
    {"picture.css", (const unsigned char[]){
        #embed "../Pages/Assets/picture.css" suffix(, 0)
    }},
    {"picture.js", (const unsigned char[]){
        #embed "../Pages/Assets/picture.js" suffix(, 0)
    }},
    {"private.js", (const unsigned char[]){
        #embed "../Pages/Assets/private.js" suffix(, 0)
    }},
    {"preparing.js", (const unsigned char[]){
        #embed "../Pages/Assets/preparing.js" suffix(, 0)
    }},
    {"progress.js", (const unsigned char[]){
        #embed "../Pages/Assets/progress.js" suffix(, 0)
    }},
    {"ring.css", (const unsigned char[]){
        #embed "../Pages/Assets/ring.css" suffix(, 0)
    }},
    {"rows.js", (const unsigned char[]){
        #embed "../Pages/Assets/rows.js" suffix(, 0)
    }},
    {"senders.js", (const unsigned char[]){
        #embed "../Pages/Assets/senders.js" suffix(, 0)
    }},
    {"style.css", (const unsigned char[]){
        #embed "../Pages/Assets/style.css" suffix(, 0)
    }},
    {"table.js", (const unsigned char[]){
        #embed "../Pages/Assets/table.js" suffix(, 0)
    }},
    {"tabs.js", (const unsigned char[]){
        #embed "../Pages/Assets/tabs.js" suffix(, 0)
    }},
    {"thanks.html", (const unsigned char[]){
        #embed "../Pages/Assets/thanks.html" suffix(, 0)
    }},
    {"thanks.js", (const unsigned char[]){
        #embed "../Pages/Assets/thanks.js" suffix(, 0)
    }},
    {"ticks.js", (const unsigned char[]){
        #embed "../Pages/Assets/ticks.js" suffix(, 0)
    }},
    {"ties.js", (const unsigned char[]){
        #embed "../Pages/Assets/ties.js" suffix(, 0)
    }},
    {"timer.js", (const unsigned char[]){
        #embed "../Pages/Assets/timer.js" suffix(, 0)
    }},
    {"upload.js", (const unsigned char[]){
        #embed "../Pages/Assets/upload.js" suffix(, 0)
    }},
    {"volunteer.html", (const unsigned char[]){
        #embed "../Pages/Assets/volunteer.html" suffix(, 0)
    }},
    {"volunteer.js", (const unsigned char[]){
        #embed "../Pages/Assets/volunteer.js" suffix(, 0)
    }},
    {"words.js", (const unsigned char[]){
        #embed "../Pages/Assets/words.js" suffix(, 0)
    }},
};

const char *page_file(const char *name) {
    for (size_t index = 0; index < sizeof files / sizeof *files; index++) {
        if (strcmp(files[index].name, name) == 0) return (const char *)files[index].text;
    }
    return NULL;
}
