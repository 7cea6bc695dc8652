// Read and write the zip archives that work_file.py makes, which have no comments or extensions.
// A member has its `header` from the central directory, its `name` as bytes, and its packed `data`.
const LOCAL_SIGNATURE = 0x04034b50;
const CENTRAL_SIGNATURE = 0x02014b50;
const END_SIGNATURE = 0x06054b50;
const [LOCAL_BYTES, CENTRAL_BYTES, END_BYTES] = [30, 46, 22];
// The offsets of the fields in a header of the central directory, and in the final record.
const FIELD = { version: 6, method: 10, date: 14, crc: 16, packed: 20, size: 24, name: 28, at: 42 };
const END_FIELD = { onDisk: 8, count: 10, size: 12, at: 16 };
const GZIP_HEADER = Uint8Array.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0);
const ZIP_VERSION = 20;
const FIRST_DAY_OF_1980 = 33;

function computeCrc(bytes) {
  let crc = ~0;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
  }
  return ~crc >>> 0;
}

function createRecord(signature, length) {
  const record = new DataView(new ArrayBuffer(length));
  record.setUint32(0, signature, true);
  return record;
}

// Return the members by name. Throws an error if the archive is damaged.
export function readZip(buffer) {
  const readRecord = (signature, start, length) => {
    const record = new DataView(buffer.slice(start, start + length));
    if (record.getUint32(0, true) !== signature) throw new Error("the archive is damaged");
    return record;
  };
  const end = readRecord(END_SIGNATURE, buffer.byteLength - END_BYTES, END_BYTES);
  const members = new Map();
  let at = end.getUint32(END_FIELD.at, true);
  for (let left = end.getUint16(END_FIELD.count, true); left > 0; left--) {
    const header = readRecord(CENTRAL_SIGNATURE, at, CENTRAL_BYTES);
    const name = new Uint8Array(buffer, at + CENTRAL_BYTES, header.getUint16(FIELD.name, true));
    const start = header.getUint32(FIELD.at, true) + LOCAL_BYTES + name.length;
    const data = new Uint8Array(buffer, start, header.getUint32(FIELD.packed, true));
    members.set(new TextDecoder().decode(name), { header, name, data });
    at += CENTRAL_BYTES + name.length;
  }
  return members;
}

export function readMember({ header, data }) {
  if (!header.getUint16(FIELD.method, true)) return new Blob([data]).text();
  // As a gzip file, the member is also compared with its checksum and its size.
  const trailer = [FIELD.crc, FIELD.size].map((at) => header.buffer.slice(at, at + 4));
  const stream = new Blob([GZIP_HEADER, data, ...trailer]).stream();
  return new Response(stream.pipeThrough(new DecompressionStream("gzip"))).text();
}

// Add or replace a member, without compression.
export function setMember(members, path, text) {
  const [name, data] = [path, text].map((one) => new TextEncoder().encode(one));
  const header = createRecord(CENTRAL_SIGNATURE, CENTRAL_BYTES);
  header.setUint16(FIELD.version, ZIP_VERSION, true);
  header.setUint16(FIELD.date, FIRST_DAY_OF_1980, true);
  header.setUint32(FIELD.crc, computeCrc(data), true);
  header.setUint32(FIELD.packed, data.length, true);
  header.setUint32(FIELD.size, data.length, true);
  header.setUint16(FIELD.name, name.length, true);
  members.set(path, { header, name, data });
}

export function writeZip(members) {
  const contents = [];
  const directory = [];
  let at = 0;
  for (const { header, name, data } of members.values()) {
    header.setUint32(FIELD.at, at, true);
    // After its signature, a local header repeats a part of the central one.
    const fields = new Uint8Array(header.buffer, FIELD.version, LOCAL_BYTES - 4);
    contents.push(createRecord(LOCAL_SIGNATURE, 4), fields, name, data);
    directory.push(header, name);
    at += LOCAL_BYTES + name.length + data.length;
  }
  const end = createRecord(END_SIGNATURE, END_BYTES);
  end.setUint16(END_FIELD.onDisk, members.size, true);
  end.setUint16(END_FIELD.count, members.size, true);
  end.setUint32(END_FIELD.size, new Blob(directory).size, true);
  end.setUint32(END_FIELD.at, at, true);
  return new Blob([...contents, ...directory, end]);
}
