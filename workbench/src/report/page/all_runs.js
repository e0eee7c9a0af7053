// @ts-check
// The links to the pages around a report. A page doesn't know by which path it was opened: its folder is two levels
// below the index, a link such as `latest` is one level below, and a sweep's example is three. If the path is none of
// these, the folder was copied from its store, and the links stay hidden.

{
  /** @type {(id: string, href: string) => void} */
  const showLink = (id, href) => {
    const item = document.getElementById(id);
    item?.querySelector("a")?.setAttribute("href", href);
    item?.removeAttribute("hidden");
  };

  const [folder, parent, grandparent] = location.pathname.split("/").slice(0, -1).reverse();
  if (folder === "example" && grandparent === "sweep") {
    showLink("its-sweep", "../report.html");
    showLink("all-runs", "../../../index.html");
  } else if (parent === document.getElementById("all-runs")?.dataset.group) {
    showLink("all-runs", "../../index.html");
  } else if (["latest", "current"].includes(folder)) {
    showLink("all-runs", "../index.html");
  }
}
