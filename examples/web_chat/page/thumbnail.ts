// An avatar is a small picture in a data URL. It comes with the profile, shows offline, and leaves no
// file behind when it is replaced or its user is erased.

import { UserError } from "./errors.js";

const AVATAR_MAX_BYTES = 2048;
const SIDES = [96, 80, 64, 48, 32, 24];
// Safari cannot write WebP.
const TYPES = ["image/webp", "image/jpeg"];
const QUALITY = 0.6;

/** Any other URL would tell its server who is looking. */
export function isThumbnail(url: string): boolean {
  return /^data:image\/(webp|jpeg|png);base64,/.test(url);
}

/** The middle square of a picture, as large as fits into a profile. */
export async function thumbnailOf(file: File): Promise<string> {
  const picture = await createImageBitmap(file).catch(() => {
    throw new UserError(`${file.name} is not a picture. Choose a PNG, JPEG or WebP file.`);
  });
  const crop = Math.min(picture.width, picture.height);
  for (const side of SIDES) {
    const canvas = Object.assign(document.createElement("canvas"), { width: side, height: side });
    const context = canvas.getContext("2d")!;
    context.fillStyle = "white";
    context.fillRect(0, 0, side, side);
    context.imageSmoothingQuality = "high";
    context.drawImage(picture, (picture.width - crop) / 2, (picture.height - crop) / 2, crop, crop, 0, 0, side, side);
    const url = TYPES.map((type) => canvas.toDataURL(type, QUALITY)).find(({ length }) => length <= AVATAR_MAX_BYTES);
    if (url) return url;
  }
  throw new UserError(`${file.name} has too much detail. Choose another picture.`);
}
