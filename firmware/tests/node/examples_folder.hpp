#pragma once

// The absolute path of examples/, with a trailing slash. CMakeLists.txt generates the definition.
extern const char *examples_folder;
