// The files of Pages/Assets, compiled into the program.

/// The text of the file with this name, or NULL if there is none.
const char *_Nullable page_file(const char *_Nonnull name);
