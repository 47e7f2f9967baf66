/**
 * CRC-32, as in zlib and Ethernet. Calling zlib costs more than checksumming a short record, so
 * short inputs are handled here (slicing-by-4) and only long ones by zlib. On Node
 * and Bun, `zlib.crc32` of a subarray takes 3 to 4 times as long for 24 bytes, and 1.5 to 3 times
 * as long for 64.
 */
import * as zlib from 'node:zlib';

/** The measured length from which zlib is faster. The exact value is not critical. */
const NATIVE_FROM_BYTES = 320;

/** The CRC-32 polynomial in reversed bit order, without its highest term. */
const POLYNOMIAL = 0xedb88320;

/** Lookup tables for a byte that is followed by zero, one, two or three more bytes. */
const BY_0 = buildTable(8);
const BY_1 = buildTable(16);
const BY_2 = buildTable(24);
const BY_3 = buildTable(32);

function buildTable(bits: number): Int32Array {
  return new Int32Array(256).map((_, byte) => {
    let sum = byte;
    for (let bit = 0; bit < bits; bit += 1) sum = sum & 1 ? POLYNOMIAL ^ (sum >>> 1) : sum >>> 1;
    return sum;
  });
}

/** The checksum of `bytes[start..end - 1]` as an unsigned 32-bit number. */
export function crc32(bytes: Uint8Array, start: number, end: number): number {
  if (end - start >= NATIVE_FROM_BYTES) return zlib.crc32(bytes.subarray(start, end));
  let sum = -1;
  let at = start;
  for (; at + 4 <= end; at += 4) {
    sum ^= word(bytes, at);
    sum =
      (BY_3[sum & 255] as number) ^
      (BY_2[(sum >>> 8) & 255] as number) ^
      (BY_1[(sum >>> 16) & 255] as number) ^
      (BY_0[sum >>> 24] as number);
  }
  for (; at < end; at += 1) {
    sum = (BY_0[(sum ^ (bytes[at] as number)) & 255] as number) ^ (sum >>> 8);
  }
  return ~sum >>> 0;
}

function word(bytes: Uint8Array, at: number): number {
  return (
    (bytes[at] as number) |
    ((bytes[at + 1] as number) << 8) |
    ((bytes[at + 2] as number) << 16) |
    ((bytes[at + 3] as number) << 24)
  );
}
