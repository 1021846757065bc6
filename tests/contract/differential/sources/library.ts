// Maps, arrays, strings, dates, mathematics and the garbage collector of AssemblyScript, hashed into one result.
let state: u64 = 0;

function next(): u64 {
  state = state * 6364136223846793005 + 1442695040888963407;
  return state ^ (state >> 29);
}

export function run(seed: u32): u64 {
  state = seed;
  const hashed = new Map<i64, f64>();
  for (let i = 0; i < 30; i++) {
    const x = <f64>(<i64>next() >> 30);
    hashed.set(next() % 50, Math.sin(x) * Math.pow(Math.abs(x), 0.3) + (x % 3.7) + Mathf.cos(<f32>x));
  }
  const text = hashed
    .values()
    .sort()
    .map<string>((x) => `${parseFloat(x.toString())} ${<i64>next()} ${new Date(next() >> 22).toISOString()} é`)
    .join(",");
  const bytes = Uint8Array.wrap(String.UTF8.encode(text.toUpperCase().split(" ").sort().join("")));
  return bytes.reduce<u64>((hash, byte) => (hash ^ byte) * 1099511628211, 0);
}
