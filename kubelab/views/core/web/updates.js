// Apply the numbered updates that the kernel sends, and compare pictures.

// Apply an update and return the new picture, or null if an earlier update was missed.
export function applied(known, update) {
  if (update.base !== 0 && (!known || known.number !== update.base)) return null;
  const before = update.base === 0 ? {} : known.pieces;
  const order = update.order ?? ordered(known.order, update);
  const fresh = Object.fromEntries(update.changed.map((piece) => [piece.key, piece]));
  const pieces = {};
  // For a piece that has only moved, the update contains just the new position.
  for (const key of order)
    pieces[key] =
      fresh[key] && !("body" in fresh[key])
        ? { ...before[key], ...fresh[key] }
        : (fresh[key] ?? before[key]);
  return {
    number: update.number,
    width: update.width,
    height: update.height,
    head: update.head,
    order,
    pieces,
  };
}

// Remove the deleted keys from the order, and insert each new key after its predecessor.
function ordered(order, { gone, come }) {
  if (!gone) return order;
  const left = new Set(gone);
  const out = order.filter((key) => !left.has(key));
  for (const [key, before] of come) out.splice(before ? out.indexOf(before) + 1 : 0, 0, key);
  return out;
}

// List the pieces to redraw, move or remove to turn one picture into another.
export function difference(before, after) {
  const old = before ? before.pieces : {};
  const drawn = [],
    moved = [],
    gone = [];
  for (const key of after.order) {
    const was = old[key],
      is = after.pieces[key];
    if (!was) drawn.push(key);
    else if (was === is) continue;
    else if (JSON.stringify({ ...was, x: 0, y: 0 }) !== JSON.stringify({ ...is, x: 0, y: 0 })) {
      drawn.push(key);
      if (was.x !== is.x || was.y !== is.y) moved.push(key);
    } else if (was.x !== is.x || was.y !== is.y) moved.push(key);
  }
  for (const key of Object.keys(old)) if (!(key in after.pieces)) gone.push(key);
  return { drawn, moved, gone };
}
