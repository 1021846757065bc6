//! Uses the wrappers that no template uses. test.yaml has the expected results.
mod kube32;
use kube32::display::{self, rgb, WHITE};
use kube32::{files, http_call, state, Device, I2c, KeyCode, Pin, PinMode, Request};

fn code<T>(result: kube32::Result<T>) -> i32 {
    result.err().map_or(0, |error| error.0)
}

fn run() -> kube32::Result<String> {
    let (part, mut body, mut read) = (I2c { bus: 0, address: 0x20 }, [0; 1024], [0; 2]);
    let response = http_call("GET", "http://kubernetes.default.svc/healthz", "", b"", &mut body)?;
    let mut out = format!("{} {}", response.status, std::str::from_utf8(response.body).unwrap_or(""));
    let missing = code(http_call("GET", "http://missing/", "", b"", &mut body));
    part.write(&[5, 42, 43])?;
    part.write(&[5])?;
    part.read(&mut read)?;
    Pin(3).open(PinMode::Output)?;
    let pins = [code(Pin(3).pwm(50, 100)), code(Pin(3).write(true)), code(Pin(4).write(true))];
    let key = kube32::read_key().filter(|key| key.code == KeyCode::Char('A'));
    let key = key.map_or(0, |key| 65 + 1000 * key.alt as i32 + 10000 * key.shift as i32);
    display::text(-360, 0, &(".".repeat(60) + "long line"), WHITE, 0)?;
    let pixels = [rgb(255, 0, 0), rgb(0, 255, 0), rgb(0, 0, 255), WHITE];
    let uneven = code(display::bitmap(0, 20, 3, &pixels));
    display::bitmap(0, 20, 2, &pixels)?;
    let mut rom = [0; 8];
    Pin(5).one_wire(&[0x33], &mut rom)?;
    let presence = Pin(5).capture(500, 600, 1000, &mut [0; 4])?[2];
    for number in [missing, read[1].into(), pins[0], pins[1], pins[2], key, uneven, rom[0].into(), presence.into()] {
        out += &format!("{number} ");
    }
    Ok(out)
}

fn use_storage_and_devices() -> kube32::Result<String> {
    let count = state::load().map_or(0, |saved| saved[0]) + 1;
    state::save([count])?;
    files::write("notes", "a".repeat(5000))?;
    files::append("notes", "bc")?;
    let content = files::read_to_string("notes")?;
    files::create_dir("old")?;
    files::rename("notes", "old/notes")?;
    assert!(files::has_directories() && files::size("old/notes")? == 5002 && files::free_bytes("")? > 0);
    assert!(files::next("old", "")?.as_deref() == Some("notes") && files::next("old", "notes")?.is_none());
    files::remove("old/notes")?;
    files::remove("old")?;
    let (lamp, limit) = (Device("lamp"), Device("limit"));
    lamp.set(false)?;
    lamp.on_for(600050)?;
    limit.set_value(-2.5)?;
    let event = Device::parse(br#"{"device": "t", "readings": {"tag": "t", "t" : 12.75}}"#, "t")?;
    display::scaled_text(3, 60, "Zürich 7°C€ÿ", 3, WHITE, 0)?;
    let file = [count.into(), content.len() as i32, content.as_bytes()[5001].into(), code(files::read("notes"))];
    let devices = [lamp.read("on")? as i32, (10.0 * limit.read("value")?) as i32, code(lamp.act("{}")), (100.0 * event) as i32];
    Ok(file.iter().chain(&devices).map(|number| format!("{number} ")).collect())
}

#[no_mangle]
pub extern "C" fn k32_handle(address: usize, len: usize) -> i32 {
    let result = if Request::at(address, len).method == "POST" { use_storage_and_devices() } else { run() };
    kube32::respond(200, "text/plain", result.unwrap_or_else(|error| error.to_string()).as_bytes());
    200
}
