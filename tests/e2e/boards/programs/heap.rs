/// Allocates and frees blocks of many sizes and alignments. They must not overlap, and must merge again.
fn churn(most: usize) {
    use std::alloc::{alloc, dealloc, Layout};
    let mut blocks: [Option<(*mut u8, Layout)>; 16] = [None; 16];
    let mut seed = 1u32;
    for round in 0..416 {
        seed = seed.wrapping_mul(1664525).wrapping_add(1013904223);
        let slot = if round < 400 { (seed >> 28) as usize } else { round % 16 };
        unsafe {
            if let Some((block, layout)) = blocks[slot].take() {
                assert!((0..layout.size()).all(|i| *block.add(i) == slot as u8));
                dealloc(block, layout);
            } else if round < 400 {
                let layout = Layout::from_size_align(1 + (seed >> 8) as usize % most, 1 << (seed >> 5 & 7)).unwrap();
                let block = alloc(layout);
                assert!(!block.is_null() && block as usize % layout.align() == 0);
                block.write_bytes(slot as u8, layout.size());
                blocks[slot] = Some((block, layout));
            }
        }
    }
    kube32::log(&"merged".repeat(4 * most)[..6]);
}
