// A large page holds its models, and the script that shows them, in compressed form.

async function unpack(holder) {
  const bytes = Uint8Array.from(atob(holder.textContent), (letter) => letter.charCodeAt(0));
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"));
  const html = await new Response(stream).text();
  document.getElementById("still-packed").remove();
  holder.replaceWith(document.createRange().createContextualFragment(html)); // This runs scripts.
}

unpack(document.getElementById("packed"));
