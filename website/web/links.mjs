// A shared link stores compressed JSON in the URL's fragment, which is not sent to the server.
// kubelab/learn/playground/session.py describes the JSON.
const MAX_BYTES = 20e6;

export async function encodeLink(state) {
  const stream = new Blob([JSON.stringify(state)]).stream();
  const response = new Response(stream.pipeThrough(new CompressionStream("deflate-raw")));
  const bytes = new Uint8Array(await response.arrayBuffer());
  const base64 = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
  return base64.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

export async function decodeLink(fragment) {
  try {
    const binary = atob(fragment.replaceAll("-", "+").replaceAll("_", "/"));
    const bytes = Uint8Array.from(binary, (letter) => letter.charCodeAt(0));
    let size = 0;
    const limit = new TransformStream({
      transform(chunk, output) {
        if ((size += chunk.length) > MAX_BYTES) throw new RangeError();
        output.enqueue(chunk);
      },
    });
    const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate-raw"));
    return { ...(await new Response(stream.pipeThrough(limit)).json()) };
  } catch {
    throw new Error("it is truncated or damaged");
  }
}
