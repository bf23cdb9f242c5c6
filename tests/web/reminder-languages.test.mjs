// /remind in the languages that have a table: the whole time is understood, or the user is asked.

import assert from "node:assert/strict";
import { test } from "node:test";

process.env.TZ = "UTC";
const { fieldValue } = await import("../../web/text/times.js");
const { ENGLISH_EXAMPLES, parseReminder, splitRoom } = await import("../../web/text/reminder.js");
const { loadGrammar, TABLES } = await import("../../web/text/time-tables/index.js");

const WEDNESDAY = new Date("2027-03-10T10:00Z");
const ROOMS = [["ops", "開発"], ["hall", "hall"]];
const cells = (table = "") => table.trim().split(/\s*[|\n]\s*/).map((cell) => cell.split(" = "));

function read(typed, grammar) {
  const { note, at, repeat, isUnclear } = parseReminder(typed, WEDNESDAY, grammar);
  const { Every, Interval, Month, Week, Days, Day = "daily", Time } = repeat ?? {};
  const rule = repeat && [Interval && Interval + Every[0], Month && `${Month}.`, Week && `#${Week}`, Days?.map((day) => day.slice(0, 2)).join("") ?? Day, Time].filter(Boolean).join(" ");
  return [typed, isUnclear ? "unclear" : rule ?? (fieldValue(at).slice(5).replace("T", " ") || "none"), note];
}

// Each of `times` and `unclear` is tried before and after `note`. `whole` has texts with their times and notes.
const CASES = {
  de: {
    note: "Anna anrufen",
    times: `in 20 Minuten = 03-10 10:20 | in anderthalb Stunden = 03-10 11:30 | in zwei Wochen = 03-24 09:00 | Morgen = 03-11 09:00
      morgen früh um 6 = 03-11 06:00 | heute Morgen um 11 = 03-10 11:00 | Freitag Morgen = 03-12 09:00 | Freitagabend = 03-12 18:00
      uebermorgen um halb drei = 03-12 14:30 | um halb eins = 03-10 12:30 | um Viertel vor 8 abends = 03-10 19:45 | um 14.30 Uhr = 03-10 14:30
      am 1.4. um 9 = 04-01 09:00 | am Montag, den 15. März = 03-15 09:00 | nächste Woche Dienstag = 03-16 09:00 | um 9 am Freitag = 03-12 09:00
      jeden Morgen = daily 09:00 | montags und freitags um 8 = mofr 08:00 | werktags 17 Uhr = motuwethfr 17:00 | jeden Monat am 1. = 1 09:00`,
    unclear: `heute Morgen | bis Freitag | bis 14:00 | nächsten Freitag | morgen um 6 | um 8 | viertel drei | um fünf vor halb drei | am 31. April
      morgen nach dem Essen | an Ostern um 14 Uhr | morgen 9 Uhr New Yorker Zeit | Fr 14:00 | täglich außer sonntags
      morgen 9-10 Uhr | morgen at 3pm | morgen um 9 pm | im Mai um 14 Uhr | heute Nacht um 2 | morgen um 9 EST | Freitg um 14 Uhr
      morgen um dreizehn | morgen zum Frühstück | Ende nächster Woche`,
    whole: `mich morgen an die Miete = 03-11 09:00 = die Miete | Anna morgen um 9 anrufen = 03-11 09:00 = Anna anrufen | Guten Morgen sagen = none
      Preis um 3 Prozent erhöhen = unclear | „bis Freitag“ sagen morgen = 03-11 09:00 | morgen um 3 am Empfang sein = 03-11 15:00 = am Empfang sein`,
  },
  es: {
    note: "llamar a Ana",
    times: `en media hora = 03-10 10:30 | dentro de 3 días = 03-13 09:00 | en hora y media = 03-10 11:30 | manana = 03-11 09:00
      mañana por la mañana = 03-11 09:00 | a las 11 de la mañana = 03-10 11:00 | pasado mañana a las 8 de la tarde = 03-12 20:00
      esta noche = 03-10 20:00 | a la una menos cuarto = 03-10 12:45 | el viernes a las cinco y media = 03-12 17:30 | mañana 9 p. m. = 03-11 21:00
      el 1 de abril al mediodía = 04-01 12:00 | el 1/4 = 04-01 09:00 | el lunes que viene = 03-15 09:00 | el viernes 19 = 03-19 09:00
      cada mañana = daily 09:00 | los lunes y sábados = mosa 09:00 | de lunes a viernes a las 8 = motuwethfr 08:00 | el 5 de cada mes = 5 09:00`,
    unclear: `esta mañana | antes de las 9am | el lunes pasado | mañana a las 9 y pico | mañana a las 9 hora de Madrid
      en ocho días | el 15 a las 11 | mañana después de comer | el viernes 18
      mañana a eso de las 5 | a finales de la próxima semana`,
    whole: "recuérdame mañana que hay cena = 03-11 09:00 = hay cena | la reunión de mañana = unclear | llamar a las 3 empresas = unclear | llamar a Domingo = unclear",
  },
  fr: {
    note: "appeler mon client",
    times: `dans un quart d’heure = 03-10 10:15 | dans 1h30 = 03-10 11:30 | demain matin = 03-11 09:00 | après-demain à 14 h 30 = 03-12 14:30
      cet après-midi = 03-10 15:00 | ce soir à 8h = 03-10 20:00 | vendredi 9h = 03-12 09:00 | lundi prochain à midi et demi = 03-15 12:30
      le 1er avril à trois heures moins le quart = 04-01 14:45 | le lundi 15 mars = 03-15 09:00 | le 15 à 9h = 03-15 09:00
      tous les soirs = daily 18:00 | tous les mardis et jeudis à 9h15 = tuth 09:15 | le dernier jour de chaque mois = 31 09:00`,
    unclear: "demain à 9 | le lundi | lundi en huit | demain à 5h | avant demain | d'ici vendredi | demain à 9h heure de Paris | demain en fin de matinée | à Noël à 9h",
    whole: "moi de payer demain = 03-11 09:00 = payer | mon rapport = none | demain à 9h un café = 03-11 09:00 = un café | réserver 8h = unclear | mettre à jour demain = 03-11 09:00",
  },
  pt: {
    note: "ligar para a Ana",
    times: `daqui a duas horas = 03-10 12:00 | amanhã de manhã = 03-11 09:00 | depois de amanhã às 14h30 = 03-12 14:30 | hoje à noite = 03-10 20:00
      segunda = 03-15 09:00 | na sexta-feira às 3 da tarde = 03-12 15:00 | ao meio-dia e meia = 03-10 12:30 | dia 1º de abril = 04-01 09:00
      terça da semana que vem = 03-16 09:00 | todo dia às 8 = daily 08:00 | todo dia 8 = 8 09:00 | às segundas e quartas-feiras = mowe 09:00`,
    unclear: "amanhã lá pelas 5 | até sexta | sexta passada | amanhã às 5h | amanhã depois do almoço | no quinto dia útil | amanhã às 9 horário de Brasília | semana que vem no domingo",
    whole: "me lembre de pedir a segunda via amanhã = 03-11 09:00 = pedir a segunda via | olhar na segunda gaveta = unclear | rever as 3 propostas = unclear",
  },
  ru: {
    note: "позвонить Анне",
    times: `через час = 03-10 11:00 | через полтора часа = 03-10 11:30 | через 2 дня = 03-12 09:00 | в 2 дня = 03-10 14:00 | в час дня = 03-10 13:00
      в 7 вечера = 03-10 19:00 | завтра вечером = 03-11 18:00 | послезавтра в полтретьего = 03-12 14:30 | во вторник в 9 = 03-16 09:00
      1 мая в 10:30 = 05-01 10:30 | на следующей неделе в среду = 03-17 09:00 | каждое утро = daily 09:00 | по средам и пятницам = wefr 09:00
      по будням в 9 = motuwethfr 09:00 | 5 числа каждого месяца = 5 09:00`,
    unclear: "завтра к 5 | до завтра | завтра в 9 по Москве | в прошлую пятницу | завтра после обеда | сегодня в 2 ночи | двадцать первого мая | в мае в 11 | 01.04 в 11",
    whole: "мне завтра купить завтрак = 03-11 09:00 = купить завтрак | программа вечера = unclear | завтра в 3 кабинет = unclear | обновить тестовую среду = unclear",
  },
  ja: {
    note: "資料を送る",
    times: `３０分後に = 03-10 10:30 | 1時間半後 = 03-10 11:30 | 三日後 = 03-13 09:00 | 明日の朝 = 03-11 09:00 | 明後日の午後三時半に = 03-12 15:30
      今夜9時 = 03-10 21:00 | 来週の金曜日１４：３０に = 03-19 14:30 | 再来週月曜 = 03-22 09:00 | 4月1日（木）9時5分 = 04-01 09:05 | 4/1 10時 = 04-01 10:00
      毎朝8時に = daily 08:00 | 毎週月曜日と木曜日の10時に = moth 10:00 | 毎週月水金の9時 = mowefr 09:00 | 平日17時 = motuwethfr 17:00 | 毎月末 = 31 09:00`,
    unclear: "明日ランチ後に | 明日までに | 先週の金曜日 | 第2月曜日 | 来月1日の9時 | 明日9時10分前 | 3時間 | 給料日の11時に | 日本時間11時 | 明日25時 | 明日6時 | 来週の日曜日 | 明日9時〜10時",
    whole: `私に資料を明日9時に送る = 03-11 09:00 = 資料を送る | 明日の会議 = unclear | 明日香さんに電話 = none | 明日一時停止 = 03-11 09:00 = 一時停止
      毎週水やり = unclear | 毎週月曜日水やり = mo 09:00 = 水やり | 明日9時に朝礼をリマインドして = 03-11 09:00 = 朝礼`,
  },
  zh: {
    note: "给小王打电话",
    times: `二十五分钟后 = 03-10 10:25 | 半小时后 = 03-10 10:30 | 两个半小时后 = 03-10 12:30 | 明天下午两点半 = 03-11 14:30 | 大后天 = 03-13 09:00
      今晚八点零五分 = 03-10 20:05 | 中午一点 = 03-10 13:00 | 周五三点一刻 = 03-12 15:15 | 下周一下午 3 点 = 03-15 15:00 | 十二月三十一号 = 12-31 09:00
      每天早上８点 = daily 08:00 | 每周一三五9点 = mowefr 09:00 | 每周一十点 = mo 10:00 | 每周二十一点 = tu 11:00 | 每月15号 = 15 09:00`,
    unclear: "一百二十分钟后 | 明天睡前 | 周五之前 | 上周五 | 下个月1号9点 | 明天三四点 | 三四天后 | 每隔两天 | 每周三次 | 北京时间11点 | 农历八月十五号 | 明天差一刻三点 | 春节11点 | 下周末",
    whole: `明天3点提醒我开会 = 03-11 15:00 = 开会 | 我明天买一点水果 = 03-11 09:00 = 买一点水果 | 明天的会议 = unclear | 写三点建议 = none
      明天9点一起整理 = 03-11 09:00 = 一起整理 | 看一下周报 = none | 下周一起床 = 03-15 09:00`,
  },
  ar: {
    note: "الاتصال بأحمد",
    times: `بعد ١٥ دقيقة = 03-10 10:15 | بعد ساعتين = 03-10 12:00 | بعد يومين = 03-12 09:00 | بعد ساعة ونصف = 03-10 11:30 | بعد ثلاثة أيام = 03-13 09:00
      غداً الساعة ٣:٣٠ م = 03-11 15:30 | بعد غد = 03-12 09:00 | غدا بعد الظهر = 03-11 15:00 | مساء الغد = 03-11 18:00 | في ١ نيسان = 04-01 09:00
      يوم الإثنين الساعة الثامنة والنصف مساءً = 03-15 20:30 | الساعة الثانية عشرة = 03-10 12:00 | 1 ابريل = 04-01 09:00
      كل يوم الساعة ۸ = daily 08:00 | كل أحد وخميس = thsu 09:00 | يوم 5 من كل شهر = 5 09:00`,
    unclear: "غدا عند 5 | قبل الخميس | الخميس الماضي | غدا الساعة 9 بتوقيت مكة | غدا بعد المغرب | 1 رمضان الساعة 11 | الساعة 11 وثلث",
    whole: "ذكّرني غدًا أن أطلب الغداء = 03-11 09:00 = أطلب الغداء | قل صباح الخير = none",
  },
};
// Sentences with the times of SENTENCE_TIMES. The last one is guessed.
const SENTENCE_TIMES = ["03-10 10:30", "fr 16:00", "2w mo 09:00", "3d daily 09:00", "#1 tu 09:00", "4. 1 09:00", "unclear"];
const SENTENCES = {
  de: `prüfe PR 12 in 30 Minuten | meine Stunden jeden Freitag um 16 Uhr einreichen | Müll jeden zweiten Montag | gießen alle 3 Tage
    Plan jeden ersten Dienstag im Monat | Miete jährlich am 1. April | zahlen bis Freitag`,
  es: `revisar el PR 12 en 30 minutos | enviar mis horas cada viernes a las 16:00 | basura cada dos semanas el lunes | regar cada 3 días
    plan el primer martes de cada mes | pagar cada año el 1 de abril | pagar para el viernes`,
  fr: `relire la PR 12 dans 30 minutes | saisir mes heures tous les vendredis à 16h | poubelles un lundi sur deux | arroser tous les 3 jours
    plan le premier mardi du mois | payer chaque année le 1er avril | payer avant vendredi`,
  pt: `revisar o PR 12 em 30 minutos | enviar minhas horas toda sexta às 16h | lixo a cada duas semanas na segunda | regar a cada 3 dias
    plano na primeira terça-feira de cada mês | pagar todo ano em 1 de abril | pagar até sexta`,
  ru: `проверить PR 12 через 30 минут | сдать часы каждую пятницу в 16:00 | мусор раз в две недели по понедельникам | полить каждые 3 дня
    план в первый вторник месяца | платить ежегодно 1 апреля | в пятницу или позже заплатить`,
  ja: "PR 12を30分後にレビュー | 毎週金曜日の16時に勤務時間を提出 | 隔週月曜日にゴミ出し | 3日ごとに水やり | 毎月第1火曜日に計画 | 毎年4月1日に更新 | 金曜日までに支払う",
  zh: "30分钟后审查PR 12 | 每周五16点提交工时 | 每两周周一倒垃圾 | 每3天浇花 | 每月第一个周二开会 | 每年4月1日续费 | 周五之前付款",
  ar: `مراجعة PR 12 بعد 30 دقيقة | تسليم الساعات كل جمعة الساعة 16:00 | القمامة كل أسبوعين يوم الاثنين | السقي كل 3 أيام
    التخطيط أول ثلاثاء من كل شهر | التجديد كل سنة في 1 أبريل | الدفع قبل الجمعة`,
};
const ENGLISH = `me to tag an issue tomorrow at 3pm = 03-11 15:00 = tag an issue | pay at 14:00 = 03-10 14:00 = pay | me in 5 min to pay = 03-10 10:05 = pay
  pay every Mon at 9 am = mo 09:00 = pay | pay 2027-04-01 14:00 = 04-01 14:00 = pay | pay before 14:00 = unclear | tag an issue tomorrow = 03-11 09:00`;

for (const language of Object.keys(TABLES)) {
  const [grammar, { note, times, unclear, whole }] = [await loadGrammar(language), CASES[language]];
  const around = (time) => [[time, note], [note, time]].map((words) => words.join(grammar.isSpaced ? " " : ""));
  const check = (rows) => assert.deepEqual(rows.map((row) => read(row[0], grammar).slice(0, row.length).join(" = ")).filter((got, n) => got !== rows[n].join(" = ")), []);

  test(`${language}: a time is read before and after the note`, () => check(cells(times).flatMap(([words, time]) => around(words).map((typed) => [typed, time, note]))));
  test(`${language}: a partly understood time is called unclear, and stays in the note`, () => check(cells(unclear).flat().flatMap(around).map((typed) => [typed, "unclear", typed])));
  test(`${language}: words of the note are not taken for a time`, () => check(cells(whole)));
  test(`${language}: plain sentences and longer cycles are read, and an unclear time is guessed`, () => {
    const sentences = cells(SENTENCES[language]).flat();
    check(sentences.map((typed, n) => [typed, SENTENCE_TIMES[n]]));
    assert.equal(fieldValue(parseReminder(sentences.at(-1), WEDNESDAY, grammar).at), "2027-03-12T09:00");
  });
  test(`${language}: English is understood too`, () => check(cells(ENGLISH)));
}

test("the examples of the hint are understood, also in a language without a table", async () => {
  for (const language of [...Object.keys(TABLES), "pt-BR", "sv"]) {
    const grammar = await loadGrammar(language);
    const split = (grammar?.table.examples ?? ENGLISH_EXAMPLES).map((typed) => splitRoom(typed, ROOMS, "hall", grammar));
    assert.deepEqual(split.map(({ room, rest }) => [room, read(rest, grammar)[1]]), [["", "03-11 09:00"], ["hall", "mo 10:00"]], language);
  }
});

test("without spaces, a room's name ends at a particle or a time", async () => {
  const grammar = await loadGrammar("ja");
  const split = ["＃開発に明日", "#開発明日", "#開発部に明日"].map((typed) => Object.values(splitRoom(typed, ROOMS, "hall", grammar)));
  assert.deepEqual(split, [["ops", "明日"], ["ops", "明日"], ["", "#開発部に明日"]]);
});

test("an unknown time beside a known day is a doubt in the page's language too", async () => {
  for (const [language, typed] of [["de", "Bob um 18Uh morgen"], ["de", "morgen um halb Bob"], ["fr", "Bob demain à 1745"], ["es", "Bob a las 6p mañana"], ["ru", "Боб в 6в завтра"]]) {
    assert.equal(parseReminder(typed, new Date(), await loadGrammar(language)).isUnclear, true, typed);
  }
});
