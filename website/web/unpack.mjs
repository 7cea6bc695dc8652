// A worker that decompresses one file. The decoder's memory is only released when its worker ends.
import { ZSTDDecoder } from "./zstddec.mjs";

const decoder = new ZSTDDecoder();
const ready = decoder.init();

self.onmessage = async ({ data }) => {
  try {
    await ready;
    const result = decoder.decode(data);
    postMessage({ result }, [result.buffer]);
  } catch {
    postMessage({});
  }
};
