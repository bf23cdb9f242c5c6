// Replaces the page with a notice if the browser cannot run it. Runs before the main script, which then finds nothing
// to mount, and so never connects. Old browsers must be able to parse this file: it is ES5, and no module.

(function () {
  function isNewEnough() {
    try {
      new RegExp("(?<=a)"); // the last that Safari got, in 16.4
      return "toSorted" in Array.prototype; // the last that Firefox and Chrome got, in 115 and 110
    } catch (error) {
      return false;
    }
  }

  /** @param {string} text @returns {string} */
  function t(text) {
    var catalog = /** @type {any} */ (self).raftchatCatalog;
    return ((catalog && catalog.texts[text]) || [text])[0];
  }

  var notice = document.getElementById("not-loaded");
  if (!notice || isNewEnough()) return;
  var title = document.createElement("strong");
  var advice = document.createElement("p");
  title.textContent = t("This browser is too old for the chat");
  advice.textContent = t("Update it, or use Safari 16.4, Firefox 121, Chrome 111, Edge 111 or a later version.");
  notice.className = "not-loaded certain too-old";
  notice.textContent = "";
  notice.appendChild(title);
  notice.appendChild(advice);
  document.body.textContent = "";
  document.body.appendChild(notice);
})();
