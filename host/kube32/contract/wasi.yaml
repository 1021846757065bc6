# WASI preview 1 for pods. Types are written as in abi.yaml.
# Only descriptors 0 to 2 exist and nothing changes them, so a snapshot needs no WASI state.
module: wasi_snapshot_preview1

errors: {success: 0, badf: 8, fault: 21, inval: 28, nosys: 52, notdir: 54, notsock: 57, notsup: 58, spipe: 70}

constants:
  # From the WASI specification.
  clock_realtime: 0
  clock_monotonic: 1
  event_clock: 0
  event_read: 1
  event_write: 2
  absolute_time: 1
  character_device: 2
  # The standard streams. Without the rights to seek they count as terminals, so libc flushes each line.
  streams: 3
  input_rights: 0x8200002    # fd_read, fd_filestat_get, poll_fd_readwrite
  output_rights: 0x8200040   # fd_write, fd_filestat_get, poll_fd_readwrite
  # Limits.
  clock_step_ns: 1000000     # snapshots hold whole milliseconds: a finer clock could run backward in a migration
  most_items: 1024           # buffers of one read or write, subscriptions of one poll; more is inval
  write_bytes: 65536         # of one fd_write; more is a short write
  sleep_most_ms: 0xFFFFFFFE  # of one poll_oneoff, 49 days

# error: the function is not supported and returns this. If it takes a descriptor, fd is the index of that parameter,
# and any but a standard stream gives badf.
functions:
  args_sizes_get:    {type: i(ii),   doc: "Count and size of the arguments."}
  args_get:          {type: i(ii),   doc: "The container's command, or else its name, followed by its args."}
  environ_sizes_get: {type: i(ii),   doc: "Count and size of the environment variables."}
  environ_get:       {type: i(ii),   doc: "The container's environment, sorted by name."}
  clock_res_get:     {type: i(ii),   doc: "1 ms."}
  clock_time_get:    {type: i(iIi),  doc: "Realtime is k32_unix_time_ms, monotonic is k32_time_ms. CPU time clocks give EINVAL."}
  fd_write:          {type: i(iiii), doc: "Writes stdout and stderr to the pod log by lines. An unfinished line is logged when the pod's call ends."}
  fd_read:           {type: i(iiii), doc: "stdin is always at its end."}
  fd_fdstat_get:     {type: i(ii),   doc: "The standard streams are terminals."}
  fd_filestat_get:   {type: i(ii),   doc: "The standard streams are character devices."}
  fd_close:          {type: i(i),    doc: "Succeeds for a standard stream, which stays usable."}
  poll_oneoff:       {type: i(iiii), doc: "Sleeps until the first timeout. The standard streams are always ready."}
  random_get:        {type: i(ii),   doc: "Random bytes, from the source of k32_random."}
  sched_yield:       {type: i(),     doc: "Succeeds. The node preempts pods by itself."}
  proc_exit:         {type: v(i),    doc: "Terminates the container with an exit code."}
  fd_advise:               {type: i(iIIi),      fd: 0, error: spipe}
  fd_allocate:             {type: i(iII),       fd: 0, error: spipe}
  fd_pread:                {type: i(iiiIi),     fd: 0, error: spipe}
  fd_pwrite:               {type: i(iiiIi),     fd: 0, error: spipe}
  fd_seek:                 {type: i(iIii),      fd: 0, error: spipe}
  fd_tell:                 {type: i(ii),        fd: 0, error: spipe}
  fd_datasync:             {type: i(i),         fd: 0, error: inval}
  fd_sync:                 {type: i(i),         fd: 0, error: inval}
  fd_filestat_set_size:    {type: i(iI),        fd: 0, error: inval}
  fd_filestat_set_times:   {type: i(iIIi),      fd: 0, error: notsup}
  fd_fdstat_set_flags:     {type: i(ii),        fd: 0, error: notsup}
  fd_fdstat_set_rights:    {type: i(iII),       fd: 0, error: notsup}
  fd_renumber:             {type: i(ii),        fd: 0, error: notsup}
  fd_prestat_get:          {type: i(ii),        fd: 0, error: badf}
  fd_prestat_dir_name:     {type: i(iii),       fd: 0, error: badf}
  fd_readdir:              {type: i(iiiIi),     fd: 0, error: notdir}
  path_create_directory:   {type: i(iii),       fd: 0, error: notdir}
  path_filestat_get:       {type: i(iiiii),     fd: 0, error: notdir}
  path_filestat_set_times: {type: i(iiiiIIi),   fd: 0, error: notdir}
  path_link:               {type: i(iiiiiii),   fd: 0, error: notdir}
  path_open:               {type: i(iiiiiIIii), fd: 0, error: notdir}
  path_readlink:           {type: i(iiiiii),    fd: 0, error: notdir}
  path_remove_directory:   {type: i(iii),       fd: 0, error: notdir}
  path_rename:             {type: i(iiiiii),    fd: 0, error: notdir}
  path_symlink:            {type: i(iiiii),     fd: 2, error: notdir}
  path_unlink_file:        {type: i(iii),       fd: 0, error: notdir}
  sock_accept:             {type: i(iii),       fd: 0, error: notsock}
  sock_recv:               {type: i(iiiiii),    fd: 0, error: notsock}
  sock_send:               {type: i(iiiii),     fd: 0, error: notsock}
  sock_shutdown:           {type: i(ii),        fd: 0, error: notsock}
  proc_raise:              {type: i(i),                error: nosys}
