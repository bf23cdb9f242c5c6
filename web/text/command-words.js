// The words that end a pause (/dnd off) or remove a status (/status clear), in English or in the page's language.

/** "Off" is no word for `clear`, because in many languages it is a status itself. @type {Record<string, { off: string, clear: string }>} */
const WORDS = /* untranslated */ {
  en: { off: "off end", clear: "clear" },
  ar: { off: "إيقاف ايقاف إنهاء انهاء إلغاء الغاء", clear: "مسح حذف إزالة ازالة" },
  de: { off: "aus ende beenden", clear: "löschen entfernen" },
  es: { off: "desactivar apagar fin terminar", clear: "borrar quitar eliminar" },
  fr: { off: "désactiver arrêter arrêt fin", clear: "effacer supprimer" },
  ja: { off: "オフ 解除 終了", clear: "クリア 削除 解除" },
  pt: { off: "desativar desligar fim encerrar", clear: "limpar apagar remover" },
  ru: { off: "выкл выключить отключить стоп", clear: "очистить удалить сбросить" },
  zh: { off: "关 关闭 结束 取消", clear: "清除 清空 删除" },
};

/** @param {"off" | "clear"} meaning @param {string} typed @param {string} language Such as "pt-BR". */
export const isWordFor = (meaning, typed, language) =>
  [WORDS.en, WORDS[language.slice(0, 2)]].some((words) => words?.[meaning].split(" ").includes(typed.trim().normalize().toLowerCase()));
