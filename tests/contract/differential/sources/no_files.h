// The C library links these WASI calls for its streams, which no source uses. Defining them leaves no
// imports.
#ifdef __cplusplus
extern "C" {
#endif
int __imported_wasi_snapshot_preview1_fd_close(int fd) {
    __builtin_trap();
}
int __imported_wasi_snapshot_preview1_fd_seek(int fd, long long offset, int whence, int result) {
    __builtin_trap();
}
int __imported_wasi_snapshot_preview1_fd_write(int fd, int vectors, int count, int result) {
    __builtin_trap();
}
#ifdef __cplusplus
}
#endif
