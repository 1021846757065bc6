//! Uses each part of std that needs WASI. job.c prints the same.
use std::collections::hash_map::RandomState;
use std::hash::{BuildHasher, Hasher};
use std::time::{Duration, Instant, UNIX_EPOCH};
use std::{env, fs, io, process, thread};

fn main() {
    env::args().for_each(|word| print!("[{word}]"));
    println!(" {} 0.{}", env::var("WHO").unwrap(), env::args().len() * 25);
    let start = Instant::now();
    thread::sleep(Duration::from_millis(20));
    eprintln!(
        "slept {}, dated {}, random {}, no file {}, no input {}",
        u8::from(start.elapsed().as_millis() >= 20),
        u8::from(UNIX_EPOCH.elapsed().unwrap().as_secs() > 1700000000),
        u8::from(RandomState::new().build_hasher().finish() != 0),
        u8::from(fs::File::open("/notes").is_err()),
        u8::from(io::stdin().lines().next().is_none()),
    );
    print!("hello");
    process::exit(if env::args().len() == 2 { 3 } else { 0 });
}
