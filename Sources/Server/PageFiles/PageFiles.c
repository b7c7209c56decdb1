// SwiftPM can embed files too, but writes each byte as a number, which the Swift compiler needs a minute to read.

#include "PageFiles.h"

#include <string.h>

// The compiler of every supported toolchain has #embed, which is standard only from C23 on.
#pragma clang diagnostic ignored "-Wc23-extensions"

// The folders are no part of a file's URL, so each name occurs once, and every import has the form "./name.js".
static const struct {
    const char *name;
    const unsigned char *text;
} files[] = {
    {"actions.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/actions.js" suffix(, 0)
    }},
    {"anchor.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/anchor.js" suffix(, 0)
    }},
    {"answers.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/answers.js" suffix(, 0)
    }},
    {"api.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/api.js" suffix(, 0)
    }},
    {"backup.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/backup.js" suffix(, 0)
    }},
    {"changes.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/changes.js" suffix(, 0)
    }},
    {"checking.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/checking.js" suffix(, 0)
    }},
    {"columns.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/columns.js" suffix(, 0)
    }},
    {"console.css", (const unsigned char[]){
        #embed "../Pages/Assets/Console/console.css" suffix(, 0)
    }},
    {"console.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/console.js" suffix(, 0)
    }},
    {"contacts.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/contacts.js" suffix(, 0)
    }},
    {"dataset.css", (const unsigned char[]){
        #embed "../Pages/Assets/Console/dataset.css" suffix(, 0)
    }},
    {"duties.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/duties.js" suffix(, 0)
    }},
    {"followers.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/followers.js" suffix(, 0)
    }},
    {"group.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/group.js" suffix(, 0)
    }},
    {"jobs.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/jobs.js" suffix(, 0)
    }},
    {"layout.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/layout.js" suffix(, 0)
    }},
    {"live.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/live.js" suffix(, 0)
    }},
    {"madeup.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/madeup.js" suffix(, 0)
    }},
    {"network.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/network.js" suffix(, 0)
    }},
    {"notes.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/notes.js" suffix(, 0)
    }},
    {"offer.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/offer.js" suffix(, 0)
    }},
    {"picture.css", (const unsigned char[]){
        #embed "../Pages/Assets/Console/picture.css" suffix(, 0)
    }},
    {"picture.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/picture.js" suffix(, 0)
    }},
    {"preparing.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/preparing.js" suffix(, 0)
    }},
    {"private.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/private.js" suffix(, 0)
    }},
    {"progress.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/progress.js" suffix(, 0)
    }},
    {"records.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/records.js" suffix(, 0)
    }},
    {"requirements.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/requirements.js" suffix(, 0)
    }},
    {"ring.css", (const unsigned char[]){
        #embed "../Pages/Assets/Console/ring.css" suffix(, 0)
    }},
    {"rows.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/rows.js" suffix(, 0)
    }},
    {"senders.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/senders.js" suffix(, 0)
    }},
    {"table.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/table.js" suffix(, 0)
    }},
    {"tabs.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/tabs.js" suffix(, 0)
    }},
    {"ticks.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/ticks.js" suffix(, 0)
    }},
    {"ties.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/ties.js" suffix(, 0)
    }},
    {"upload.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/upload.js" suffix(, 0)
    }},
    {"words.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/words.js" suffix(, 0)
    }},
    {"common.js", (const unsigned char[]){
        #embed "../Pages/Assets/Shared/common.js" suffix(, 0)
    }},
    {"icon.svg", (const unsigned char[]){
        #embed "../Pages/Assets/Shared/icon.svg" suffix(, 0)
    }},
    {"style.css", (const unsigned char[]){
        #embed "../Pages/Assets/Shared/style.css" suffix(, 0)
    }},
    {"timer.js", (const unsigned char[]){
        #embed "../Pages/Assets/Shared/timer.js" suffix(, 0)
    }},
    {"bluesky.js", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/bluesky.js" suffix(, 0)
    }},
    {"calls.js", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/calls.js" suffix(, 0)
    }},
    {"client.js", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/client.js" suffix(, 0)
    }},
    {"cluster.js", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/cluster.js" suffix(, 0)
    }},
    {"curve.js", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/curve.js" suffix(, 0)
    }},
    {"figures.js", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/figures.js" suffix(, 0)
    }},
    {"host.js", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/host.js" suffix(, 0)
    }},
    {"identity.js", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/identity.js" suffix(, 0)
    }},
    {"lease.js", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/lease.js" suffix(, 0)
    }},
    {"leases.js", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/leases.js" suffix(, 0)
    }},
    {"leaving.js", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/leaving.js" suffix(, 0)
    }},
    {"links.js", (const unsigned char[]){
        #embed "../Pages/Assets/Console/links.js" suffix(, 0)
    }},
    {"lists.js", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/lists.js" suffix(, 0)
    }},
    {"notices.js", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/notices.js" suffix(, 0)
    }},
    {"old-browser.js", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/old-browser.js" suffix(, 0)
    }},
    {"pace.js", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/pace.js" suffix(, 0)
    }},
    {"requests.js", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/requests.js" suffix(, 0)
    }},
    {"schedule.js", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/schedule.js" suffix(, 0)
    }},
    {"screen.js", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/screen.js" suffix(, 0)
    }},
    {"tab.js", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/tab.js" suffix(, 0)
    }},
    {"thanks.html", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/thanks.html" suffix(, 0)
    }},
    {"thanks.js", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/thanks.js" suffix(, 0)
    }},
    {"volunteer.html", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/volunteer.html" suffix(, 0)
    }},
    {"volunteer.js", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/volunteer.js" suffix(, 0)
    }},
    {"waiting.js", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/waiting.js" suffix(, 0)
    }},
    {"workload.js", (const unsigned char[]){
        #embed "../Pages/Assets/Volunteer/workload.js" suffix(, 0)
    }},
};

const char *page_file(const char *name) {
    for (size_t index = 0; index < sizeof files / sizeof *files; index++) {
        if (strcmp(files[index].name, name) == 0) return (const char *)files[index].text;
    }
    return NULL;
}
