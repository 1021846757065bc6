//! Collections, formatting, parsing and mathematics from the Rust library, hashed into one result.

use std::collections::hash_map::DefaultHasher;
use std::collections::HashMap;
use std::hash::{Hash, Hasher};
use std::time::Duration;

#[no_mangle]
pub extern "C" fn run(seed: u32) -> u64 {
    let mut state = u64::from(seed);
    let mut next = move || {
        state = state.wrapping_mul(6364136223846793005).wrapping_add(1442695040888963407);
        state ^ state >> 29
    };
    let hashed: HashMap<u64, f64> = (0..30).map(|_| (next() % 50, (next() as f64).sqrt().sin())).collect();
    let mut values: Vec<f64> = hashed.into_values().collect();
    values.sort_by(|a, b| a.total_cmp(b));
    let mut lines = Vec::new();
    for value in &values {
        let wide = i128::from(next() as i64) * i128::from(next() >> 1) / 1_000_003;
        let parsed: f64 = format!("{:e}", value.exp()).parse().unwrap();
        let time = Duration::from_nanos(next() >> 20);
        lines.push(format!("{wide} {parsed:>12.5} {} {time:?} é", *value as f32).to_uppercase());
    }
    let mut hasher = DefaultHasher::new();
    format!("{values:?} {lines:#?}").hash(&mut hasher);
    hasher.finish()
}
