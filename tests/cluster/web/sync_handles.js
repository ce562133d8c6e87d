// For webkit.py, which puts this before the device's worker. It stands in for the synchronous file
// handles that WebKitGTK lacks: a file is in memory, and each change copies it to the test's server.
/* global FILE_SERVER */
FileSystemFileHandle.prototype.createSyncAccessHandle = async function () {
  const request = (method, body) => {
    const exchange = new XMLHttpRequest();
    exchange.open(method, `${FILE_SERVER}/${this.name}`, false);
    exchange.responseType = "arraybuffer";
    exchange.send(body);
    return new Uint8Array(exchange.response);
  };
  let bytes = request("GET");
  let isChanged = false;
  const flush = () => {
    if (isChanged) request("POST", bytes);
    isChanged = false;
  };
  const truncate = (size) => {
    if (size !== bytes.length) bytes = new Uint8Array(bytes.buffer.transfer(size));
    isChanged = true;
    queueMicrotask(flush);
  };
  return {
    truncate,
    flush,
    close: flush,
    getSize: () => bytes.length,
    read(target, { at }) {
      const part = bytes.subarray(at, at + target.length);
      target.set(part);
      return part.length;
    },
    write(source, { at }) {
      truncate(Math.max(bytes.length, at + source.length));
      bytes.set(source, at);
      return source.length;
    },
  };
};
