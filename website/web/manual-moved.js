// Follow an earlier address of a page or a section. The build fills in the table, whose rules are
// those of `find_address` in kubelab/_compat/manual.py.
{
  const moved = "{{moved}}";
  const manual = new URL(".", document.currentScript.src);
  const page = location.pathname.slice(manual.pathname.length) || "index.html";
  const withPage = moved[page]?.split("#")[0].concat(location.hash);
  const address = moved[page + location.hash] ?? withPage;
  if (address) location.replace(new URL(address, manual));
}
