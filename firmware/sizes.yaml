# Baseline of firmware code, static RAM and stack sizes on Xtensa. Tests fail if growth exceeds a tolerance.
# `kube32-build size --accept` writes this file. `from` lists the functions of a stack path in call order:
# where one path ends at an interface call, the next function continues it.
compiler: 13.3.0
stacks:
  a write to the store:
    from:
    - kube32::Store::put_extended
    bytes: 3216
    path:
    - kube32::Store::put_extended 176
    - kube32::Store::ensure_revisions 80
    - kube32::Journal::reserve_now 48
    - kube32::Journal::commit 128
    - kube32::FlashLog::commit 80
    - kube32::FlashLog::append_in_parts 96
    - kube32::FlashLog::append 240
    - kube32::FlashLog::compact 256
    - kube32::recover 64
    - kube32::{anonymous}::Recovery::run 736
    - kube32::k32l::resolve 672
    - kube32::k32l::{anonymous}::Judge::fence 128
    - kube32::k32l::read_mark 144
    - kube32::k32l::Body::text 80
    - std::__cxx11::basic_string::_M_dispose 32
    - delete 32
    - '{anonymous}::block_of 32'
    - kube32::platform::end_with 32
    - kube32::platform::stop 80
    - __umoddi3 48
    - __udivmoddi4 32
  a boot of the journal:
    from:
    - kube32::FlashLog::open
    bytes: 3168
    path:
    - kube32::FlashLog::open 784
    - kube32::FlashLog::start 272
    - kube32::recover 64
    - kube32::{anonymous}::Recovery::run 736
    - kube32::k32l::resolve 672
    - kube32::k32l::{anonymous}::Judge::fence 128
    - kube32::k32l::read_mark 144
    - kube32::k32l::Body::text 80
    - std::__cxx11::basic_string::_M_dispose 32
    - delete 32
    - '{anonymous}::block_of 32'
    - kube32::platform::end_with 32
    - kube32::platform::stop 80
    - __umoddi3 48
    - __udivmoddi4 32
  loading a module:
    from:
    - kube32::wasm::Module::load
    bytes: 2512
    path:
    - kube32::wasm::Module::load 832
    - kube32::wasm::Loader::step 32
    - kube32::wasm::Loader::body 160
    - kube32::wasm::FunctionTranslator::translate 48
    - kube32::wasm::FunctionTranslator::pass 128
    - kube32::wasm::FunctionTranslator::instruction 160
    - kube32::wasm::FunctionTranslator::control 48
    - kube32::wasm::FunctionTranslator::begin 176
    - kube32::wasm::FunctionTranslator::match 64
    - kube32::wasm::FunctionTranslator::pop_all 80
    - kube32::wasm::FunctionTranslator::pop 64
    - kube32::wasm::FunctionTranslator::mismatch 64
    - kube32::wasm::FunctionTranslator::fail 128
    - kube32::filled 64
    - kube32::Field::append_to 80
    - std::__cxx11::basic_string::append 32
    - std::__cxx11::basic_string::_M_mutate 64
    - std::__cxx11::basic_string::_M_dispose 32
    - delete 32
    - '{anonymous}::block_of 32'
    - kube32::platform::end_with 32
    - kube32::platform::stop 80
    - __umoddi3 48
    - __udivmoddi4 32
  a call into a pod:
    from:
    - kube32::wasm::Pod::handle
    - kube32::wasm::PodHost::call
    bytes: 1872
    path:
    - kube32::wasm::Pod::handle 64
    - kube32::wasm::Pod::call 176
    - kube32::wasm::Pod::next 48
    - kube32::wasm::Pod::initialise 48
    - kube32::wasm::Pod::event_placed 96
    - kube32::wasm::Pod::request_placed 80
    - kube32::wasm::Instance::call 112
    - kube32::wasm::native::begin_call 48
    - kube32::wasm::native::{anonymous}::run_in 32
    - kube32::wasm::native::transfer_to_bytecode 64
    - kube32::wasm::native::{anonymous}::Activations::resolve 32
    - kube32::wasm::native::Generator::lay_out 48
    - kube32::wasm::native::Generator::run 48
    - kube32::wasm::native::Generator::generate 32
    - kube32::wasm::native::Generator::step 48
    - kube32::wasm::native::Generator::compare 64
    - kube32::wasm::native::Generator::compare_wide 112
    - kube32::wasm::native::Generator::compare_integers 96
    - kube32::wasm::native::Generator::integer 64
    - kube32::wasm::native::Generator::fetch_both 64
    - kube32::wasm::native::Generator::fetch 48
    - kube32::wasm::native::Generator::load_into 48
    - kube32::wasm::native::Generator::load_constant 32
    - kube32::wasm::native::insert_at 32
    - realloc 32
    - '{anonymous}::block_of 32'
    - kube32::platform::end_with 32
    - kube32::platform::stop 80
    - __umoddi3 48
    - __udivmoddi4 32
    - kube32::wasm::PodHost::call 80
  reading a snapshot:
    from:
    - kube32::SnapshotReader::feed
    bytes: 1280
    path:
    - kube32::SnapshotReader::feed 96
    - kube32::SnapshotReader::step 64
    - kube32::SnapshotReader::read_section_header 96
    - kube32::SnapshotReader::end_section 48
    - kube32::SnapshotReader::read_channels 144
    - kube32::SnapshotReader::take_text 144
    - kube32::SnapshotReader::too_many 160
    - kube32::filled 64
    - kube32::Field::append_to 80
    - std::__cxx11::basic_string::append 32
    - std::__cxx11::basic_string::_M_mutate 64
    - std::__cxx11::basic_string::_M_dispose 32
    - delete 32
    - '{anonymous}::block_of 32'
    - kube32::platform::end_with 32
    - kube32::platform::stop 80
    - __umoddi3 48
    - __udivmoddi4 32
  writing a snapshot:
    from:
    - kube32::SnapshotWriter::write
    bytes: 720
    path:
    - kube32::SnapshotWriter::write 240
    - kube32::Sha256::finish 80
    - kube32::Sha256::update 48
    - kube32::{anonymous}::compress 320
    - kube32::{anonymous}::rounds 32
code:
  base: 8397
  formats: 42287
  json: 13149
  storage: 89831
  wasm: 184103
static_ram:
  base: 2172
  wasm: 17
functions:
  base/delta kube32::apply_delta: 740
  base/error kube32::fragments::joined: 318
  base/error kube32::fragments::starts: 258
  base/memory kube32::memory::has_room_for: 564
  base/node_log kube32::node_log::add: 363
  base/node_log kube32::node_log::kept: 2064
  base/pod_pool kube32::ScratchAllocator::resize: 290
  base/pod_pool kube32::memory::LinearMemory::reserve: 284
  formats/k32l kube32::k32l::Body::text[abi:cxx11]: 269
  formats/k32l kube32::k32l::Geometry::end_of: 272
  formats/k32l kube32::k32l::Placement::extent: 368
  formats/k32l kube32::k32l::read_mark: 282
  formats/k32l_keys kube32::k32l::KeyIndex::add: 360
  formats/k32l_keys kube32::k32l::KeyIndex::between: 360
  formats/k32l_keys std::deque::_M_push_back_aux: 283
  formats/k32l_resolve kube32::k32l::Ranges::has: 325
  formats/k32l_resolve kube32::k32l::Ranges::order: 322
  formats/k32l_resolve kube32::k32l::resolve: 3036
  formats/k32l_resolve std::_Deque_base::_Deque_base: 446
  formats/k32l_resolve std::_Deque_base::~_Deque_base: 288
  formats/k32l_resolve std::deque::_M_push_back_aux: 271
  formats/k32l_scan _ZN6kube324k32l12_GLOBAL__N_17Scanner6recordEyRNS0_6RecordE$constprop$0: 560
  formats/k32l_scan kube32::k32l::Records::Records: 280
  formats/k32l_scan kube32::k32l::Scan::Scan: 528
  formats/k32l_scan kube32::k32l::Scan::line[abi:cxx11]: 423
  formats/k32l_scan kube32::k32l::damaged_record[abi:cxx11]: 407
  formats/k32l_scan kube32::k32l::scan: 2526
  formats/k32l_scan std::__cxx11::basic_string::basic_string: 300
  formats/k32l_scan std::deque::_M_push_back_aux: 273
  formats/k32s_reader kube32::SnapshotReader::SnapshotReader: 276
  formats/k32s_reader kube32::SnapshotReader::begin_section: 372
  formats/k32s_reader kube32::SnapshotReader::check_header: 432
  formats/k32s_reader kube32::SnapshotReader::check_length: 303
  formats/k32s_reader kube32::SnapshotReader::check_missing: 270
  formats/k32s_reader kube32::SnapshotReader::read_header: 510
  formats/k32s_sections kube32::SnapshotReader::read_channels: 422
  formats/k32s_sections kube32::SnapshotReader::read_events: 380
  formats/k32s_sections kube32::SnapshotReader::read_globals: 623
  formats/k32s_sections kube32::SnapshotReader::read_table: 637
  formats/k32s_sections kube32::SnapshotReader::take_text: 306
  formats/k32s_writer kube32::SnapshotWriter::emit: 1271
  formats/mqtt_filters kube32::mqtt::is_filter: 344
  formats/mqtt_filters kube32::mqtt::merged[abi:cxx11]: 550
  formats/quantity kube32::Quantity::parse: 1212
  formats/quantity kube32::Quantity::text[abi:cxx11]: 528
  formats/quantity kube32::human_bytes[abi:cxx11]: 325
  formats/strings kube32::escape_controls[abi:cxx11]: 297
  formats/strings kube32::parse_integer: 532
  formats/times kube32::Timestamp::Timestamp: 698
  formats/times kube32::Timestamp::append: 295
  formats/times kube32::human_duration[abi:cxx11]: 352
  formats/times kube32::parse_duration_ms: 484
  formats/times kube32::unix_micros: 657
  json/edits _ZN6kube3212_GLOBAL__N_14Copy3runEm$constprop$0: 378
  json/edits kube32::copy_edited: 280
  json/json kube32::Json::members_by_name: 281
  json/json kube32::Json::same: 719
  json/packed kube32::PackedJson::parse: 671
  json/packed kube32::Packer::put_string: 295
  json/parser kube32::Json::Parser::inside: 266
  json/parser kube32::Json::Parser::scalar: 377
  json/writer kube32::JsonWriter::quoted: 478
  ? storage/deliveries _ZSt8erase_ifIN6kube3210Deliveries6QueuedESaIS2_EZNS1_8withdrawEyEUlRKS2_E_ENSt5dequeIT_T0_E9size_typeERSA_T1_$isra$0
  : 642
  storage/deliveries kube32::Deliveries::add: 382
  storage/deliveries kube32::Deliveries::first_held: 359
  storage/deliveries kube32::Deliveries::first_of: 411
  storage/deliveries std::deque::_M_erase: 502
  storage/deliveries std::move: 358
  storage/deliveries std::move_backward: 346
  storage/entry kube32::Digits::Digits: 454
  storage/entry kube32::Entry::restamped: 275
  storage/entry kube32::Entry::same_content: 526
  storage/event_ring kube32::EventRing::append: 273
  storage/event_ring kube32::EventRing::lose: 363
  storage/flash_files kube32::FlashFiles::FlashFiles: 676
  storage/flash_files kube32::FlashFiles::below: 389
  storage/flash_files kube32::FlashFiles::entries: 479
  storage/flash_files kube32::FlashFiles::flush: 366
  storage/flash_files kube32::FlashFiles::hold: 383
  storage/flash_files kube32::FlashFiles::is_named: 286
  storage/flash_files kube32::FlashFiles::keep: 430
  storage/flash_files kube32::FlashFiles::largest_gap: 444
  storage/flash_files kube32::FlashFiles::move: 280
  storage/flash_files kube32::FlashFiles::note: 293
  storage/flash_files kube32::FlashFiles::read: 287
  storage/flash_files kube32::FlashFiles::release: 296
  storage/flash_files kube32::FlashFiles::write: 282
  storage/flash_files std::vector::_M_realloc_insert: 827
  storage/flash_log kube32::FlashLog::Batch::~Batch: 260
  storage/flash_log kube32::FlashLog::FlashLog: 1346
  storage/flash_log kube32::FlashLog::append: 275
  storage/flash_log kube32::FlashLog::append_in_parts: 346
  storage/flash_log kube32::FlashLog::check: 387
  storage/flash_log kube32::FlashLog::commit: 625
  storage/flash_log kube32::FlashLog::fits: 325
  storage/flash_log kube32::FlashLog::new_batch: 267
  storage/flash_log kube32::FlashLog::place: 466
  storage/flash_log kube32::FlashLog::start: 397
  storage/flash_log kube32::FlashLog::write: 359
  storage/flash_log kube32::FlashLog::write_item: 471
  storage/flash_log std::__merge_adaptive: 547
  storage/flash_log_index kube32::FlashLog::go_on: 539
  storage/flash_log_index kube32::FlashLog::living_in: 772
  storage/flash_log_index kube32::FlashLog::next_recovered: 385
  storage/flash_log_index kube32::FlashLog::note: 605
  storage/flash_log_index kube32::FlashLog::note_lost: 379
  storage/flash_log_index std::deque::_M_insert_aux: 1126
  storage/flash_log_index std::vector::_M_fill_insert: 296
  storage/flash_log_index std::vector::_M_realloc_insert: 371
  storage/flash_log_reclaim kube32::FlashLog::is_changed: 288
  storage/flash_log_reclaim kube32::FlashLog::make_room: 291
  storage/flash_log_reclaim kube32::FlashLog::reclaim: 791
  storage/flash_log_reclaim kube32::FlashLog::reclaim_some: 482
  storage/flash_log_reclaim kube32::FlashLog::work_ahead: 748
  storage/flash_log_reclaim std::__cxx11::basic_string::basic_string: 280
  storage/flash_log_reclaim std::vector::_M_realloc_insert: 383
  storage/flash_memory kube32::MemoryFlash::MemoryFlash: 352
  storage/flash_memory kube32::MemoryFlash::erase: 651
  storage/flash_memory kube32::MemoryFlash::keep: 364
  storage/flash_memory kube32::MemoryFlash::load: 585
  storage/flash_memory kube32::MemoryFlash::program: 639
  storage/flash_memory std::vector::_M_realloc_insert: 411
  storage/flash_memory std::vector::vector: 278
  storage/journal kube32::Journal::Journal: 1354
  storage/journal kube32::Journal::check: 335
  storage/journal kube32::Journal::commit: 485
  storage/journal kube32::Journal::commit_file: 372
  storage/journal kube32::Journal::flush_due: 296
  storage/journal kube32::Journal::full_text[abi:cxx11]: 1229
  storage/journal kube32::Journal::note: 632
  storage/journal kube32::Journal::take: 450
  storage/journal kube32::Journal::work_ahead: 262
  storage/journal std::_Deque_base::_Deque_base: 276
  storage/journal std::vector::_M_realloc_insert: 382
  storage/log_writer kube32::LogWriter::open: 289
  storage/log_writer kube32::LogWriter::put: 379
  storage/log_writer kube32::LogWriter::write: 358
  storage/persist_policy kube32::classify: 1369
  storage/recovery kube32::Recovered::Recovered: 386
  storage/recovery kube32::Recovery::lay_out: 382
  storage/recovery kube32::Recovery::run: 4673
  storage/recovery kube32::around: 287
  storage/recovery kube32::recover: 407
  storage/recovery std::deque::deque: 1116
  storage/ring_room kube32::RingRoom::RingRoom: 856
  storage/store kube32::RadixTree::take: 384
  storage/store kube32::RadixTree::walk: 469
  storage/store kube32::Store::Store: 526
  storage/store kube32::Store::check_room: 327
  storage/store kube32::Store::draft: 342
  storage/store kube32::Store::load: 798
  storage/store kube32::Store::put_extended: 675
  storage/store kube32::Store::remove: 509
  storage/store kube32::Store::replace: 741
  storage/store kube32::Store::rescue: 278
  storage/store kube32::Store::take_out: 428
  storage/store kube32::Store::~Store: 602
  storage/store std::vector::_M_realloc_insert: 314
  storage/store_readers kube32::Store::scan: 503
  storage/store_readers kube32::Store::settled_scan: 941
  storage/store_readers kube32::Store::tell_next: 291
  storage/store_readers std::vector::_M_realloc_insert: 478
  storage/watch_hub kube32::WatchStream::feed: 351
  wasm/abi/calls kube32::wasm::HostCall::k32_http_open: 264
  wasm/abi/calls kube32::wasm::HostCall::read_call: 948
  wasm/abi/devices kube32::wasm::HostCall::k32_need: 264
  wasm/abi/files kube32::wasm::HostCall::any_path: 495
  wasm/abi/files kube32::wasm::HostCall::k32_fs_list_after: 281
  wasm/abi/files kube32::wasm::HostCall::k32_fs_write: 276
  wasm/abi/files kube32::wasm::HostCall::path: 332
  wasm/abi/grants kube32::abi::grant_keys: 720
  wasm/abi/grants kube32::abi::grants: 416
  wasm/abi/host kube32::abi::grants: 416
  wasm/abi/http kube32::wasm::HostCall::k32_resp_begin: 412
  wasm/abi/http kube32::wasm::HostCall::k32_resp_header: 632
  wasm/abi/node kube32::wasm::HostCall::k32_env_get: 469
  wasm/abi/pod kube32::wasm::put_request: 410
  wasm/abi/pod kube32::wasm::refuse_as_too_large: 279
  wasm/abi/sockets kube32::wasm::HostCall::k32_net_tls: 268
  wasm/abi/table kube32::wasm::AbiImports::find: 790
  wasm/abi/table kube32::wasm::check_exports: 515
  wasm/abi/wasi kube32::wasm::HostCall::store_strings: 292
  wasm/abi/wasi kube32::wasm::HostCall::transfer: 583
  wasm/abi/wasi kube32::wasm::HostCall::wasi_poll_oneoff: 342
  wasm/channels _ZNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEE10_M_replaceEjjPKcj$isra$0: 321
  wasm/channels std::vector::_M_realloc_insert: 512
  wasm/far kube32::wasm::far: 2349
  wasm/file_tree kube32::wasm::FileTable::rename: 327
  wasm/file_tree kube32::wasm::follow_rename: 283
  wasm/files kube32::wasm::FileTable::open: 383
  wasm/files kube32::wasm::FileTable::resolve: 633
  wasm/instance kube32::wasm::Instance::call: 398
  wasm/instance kube32::wasm::Instance::ended: 364
  wasm/instance kube32::wasm::Instance::initialise: 288
  wasm/instance kube32::wasm::Instance::make: 828
  wasm/instance kube32::wasm::plan_memory: 359
  wasm/instance std::__cxx11::basic_string::_M_replace: 323
  wasm/interlocks kube32::wasm::Interlocks::operate: 406
  wasm/interpreter kube32::wasm::interpret: 57609
  wasm/loader kube32::wasm::Loader::Loader: 328
  wasm/loader kube32::wasm::Loader::finish: 636
  wasm/loader kube32::wasm::Loader::next_section: 496
  wasm/loader kube32::wasm::Loader::preamble: 705
  wasm/loader kube32::wasm::Loader::section: 323
  wasm/loader kube32::wasm::Module::~Module: 294
  wasm/loader_code kube32::wasm::Loader::body: 659
  wasm/loader_code kube32::wasm::Loader::data: 583
  wasm/loader_code kube32::wasm::Loader::elements: 659
  wasm/loader_code kube32::wasm::Loader::pass_on_code: 288
  wasm/loader_types kube32::wasm::Loader::constant: 548
  wasm/loader_types kube32::wasm::Loader::exports: 728
  wasm/loader_types kube32::wasm::Loader::globals: 290
  wasm/loader_types kube32::wasm::Loader::imports: 928
  wasm/loader_types kube32::wasm::Loader::tables: 514
  wasm/loader_types kube32::wasm::Loader::types: 411
  wasm/memory_volume kube32::wasm::MemoryVolume::Opened::write: 406
  wasm/memory_volume kube32::wasm::MemoryVolume::list: 302
  wasm/memory_volume kube32::wasm::MemoryVolume::put: 308
  wasm/memory_volume kube32::wasm::MemoryVolume::rename: 344
  wasm/memory_volume std::vector::_M_realloc_insert: 531
  wasm/native/analysis kube32::wasm::native::Analysis::find_labels: 483
  wasm/native/analysis kube32::wasm::native::Analysis::run: 264
  wasm/native/analysis kube32::wasm::native::Analysis::sweep_backwards: 502
  wasm/native/compiler kube32::wasm::native::Compiler::Compiler: 264
  wasm/native/decoder kube32::wasm::native::Decoder::control: 502
  wasm/native/decoder kube32::wasm::native::Decoder::fused_access: 512
  wasm/native/decoder kube32::wasm::native::Decoder::fused_arithmetic: 475
  wasm/native/decoder kube32::wasm::native::Decoder::row: 332
  wasm/native/decoder kube32::wasm::native::Decoder::transfer: 439
  wasm/native/generator kube32::wasm::native::Generator::Generator: 728
  wasm/native/generator kube32::wasm::native::Generator::prologue: 315
  wasm/native/generator kube32::wasm::native::Generator::run: 301
  wasm/native/generator kube32::wasm::native::Generator::step: 314
  wasm/native/generator_branches kube32::wasm::native::Generator::table: 286
  wasm/native/generator_fusion kube32::wasm::native::Generator::fuse: 641
  wasm/native/generator_memory kube32::wasm::native::Generator::check: 380
  wasm/native/generator_memory kube32::wasm::native::Generator::checked_place: 490
  wasm/native/generator_memory kube32::wasm::native::Generator::load: 264
  wasm/native/generator_numeric kube32::wasm::native::Generator::binary: 511
  wasm/native/generator_numeric kube32::wasm::native::Generator::call_arithmetic: 262
  wasm/native/generator_numeric kube32::wasm::native::Generator::compare_integers: 298
  wasm/native/generator_numeric kube32::wasm::native::Generator::divide: 287
  wasm/native/generator_numeric kube32::wasm::native::Generator::integer: 298
  wasm/native/generator_numeric kube32::wasm::native::Generator::unary: 624
  wasm/native/generator_numeric kube32::wasm::native::Generator::with_constant: 284
  wasm/native/generator_values kube32::wasm::native::Generator::load_constant: 266
  wasm/native/generator_values kube32::wasm::native::Generator::move_step: 355
  wasm/native/generator_values kube32::wasm::native::Generator::select: 312
  wasm/native/generator_wide kube32::wasm::native::Generator::compare_wide: 290
  wasm/native/generator_wide kube32::wasm::native::Generator::multiply_wide: 258
  wasm/native/generator_wide kube32::wasm::native::Generator::shift_wide: 434
  wasm/native/generator_wide kube32::wasm::native::Generator::shift_wide_by_register: 370
  wasm/native/generator_wide kube32::wasm::native::Generator::wide: 390
  wasm/native/runtime kube32::wasm::native::serve: 511
  wasm/native/transfer kube32::wasm::native::transfer_to_bytecode: 378
  wasm/native/transfer kube32::wasm::native::transfer_to_native: 522
  wasm/places kube32::wasm::places_of: 1347
  wasm/sequences kube32::wasm::Emitter::assign_handlers: 354
  wasm/state kube32::wasm::StateExpectation::StateExpectation: 792
  wasm/symbols kube32::wasm::SymbolParser::item: 605
  wasm/symbols kube32::wasm::demangled[abi:cxx11]: 373
  wasm/translator kube32::wasm::FunctionTranslator::instruction: 701
  wasm/translator kube32::wasm::FunctionTranslator::pass: 417
  wasm/translator kube32::wasm::FunctionTranslator::read_locals: 337
  wasm/translator kube32::wasm::FunctionTranslator::select: 526
  wasm/translator kube32::wasm::FunctionTranslator::variable: 484
  wasm/translator_branches kube32::wasm::FunctionTranslator::branch_if: 434
  wasm/translator_branches kube32::wasm::FunctionTranslator::branch_table: 267
  wasm/translator_branches kube32::wasm::FunctionTranslator::condition_of: 349
  wasm/translator_branches kube32::wasm::FunctionTranslator::write_table: 394
  wasm/translator_bulk kube32::wasm::FunctionTranslator::bulk: 605
  wasm/translator_bulk kube32::wasm::FunctionTranslator::reference: 452
  wasm/translator_calls kube32::wasm::FunctionTranslator::call_indirect: 274
  wasm/translator_control kube32::wasm::FunctionTranslator::begin: 280
  wasm/translator_control kube32::wasm::FunctionTranslator::control: 356
  wasm/translator_control kube32::wasm::FunctionTranslator::end: 340
  wasm/translator_numeric kube32::wasm::FunctionTranslator::binary: 830
  wasm/translator_numeric kube32::wasm::FunctionTranslator::load: 404
  wasm/translator_numeric kube32::wasm::FunctionTranslator::numeric_op: 405
  wasm/translator_numeric kube32::wasm::FunctionTranslator::store: 500
  wasm/translator_reading kube32::wasm::FunctionTranslator::fail: 258
  wasm/work kube32::wasm::Work::table: 258
