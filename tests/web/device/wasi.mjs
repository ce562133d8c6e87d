#!/usr/bin/env -S node --no-warnings
// wasi.mjs FOLDER…: runs $WASI_PROGRAM with these folders as its arguments.
import { readFileSync } from "node:fs";
import { basename } from "node:path";
import { WASI } from "node:wasi";

const preopens = Object.fromEntries(process.argv.slice(2).map((folder) => [`/${basename(folder)}`, folder]));
const wasi = new WASI({ version: "preview1", args: ["program", ...Object.keys(preopens)], preopens, returnOnExit: true });
const { instance } = await WebAssembly.instantiate(readFileSync(process.env.WASI_PROGRAM), { wasi_snapshot_preview1: wasi.wasiImport });
process.exitCode = wasi.start(instance);
