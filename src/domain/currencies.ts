/*
 * The currencies of ISO 4217, list one as of amendment 180, without funds, metals, indexes and test codes. Node's own
 * list is not used: it changes between versions, and gives no decimals to currencies whose coins are out of use.
 */
const WITHOUT_DECIMALS = codes('BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX VND VUV XAF XOF XPF');
const WITH_THREE_DECIMALS = codes('BHD IQD JOD KWD LYD OMR TND');
const WITH_TWO_DECIMALS = codes(`
  AED AFN ALL AMD AOA ARS AUD AWG AZN BAM BBD BDT BMD BND BOB BRL BSD BTN BWP BYN BZD
  CAD CDF CHF CNY COP CRC CUP CVE CZK DKK DOP DZD EGP ERN ETB EUR FJD FKP GBP GEL GHS
  GIP GMD GTQ GYD HKD HNL HTG HUF IDR ILS INR IRR JMD KES KGS KHR KPW KYD KZT LAK LBP
  LKR LRD LSL MAD MDL MGA MKD MMK MNT MOP MRU MUR MVR MWK MXN MYR MZN NAD NGN NIO NOK
  NPR NZD PAB PEN PGK PHP PKR PLN QAR RON RSD RUB SAR SBD SCR SDG SEK SGD SHP SLE SOS
  SRD SSP STN SVC SYP SZL THB TJS TMT TOP TRY TTD TWD TZS UAH USD UYU UZS VED VES WST
  XCD XCG YER ZAR ZMW ZWG
`);

export const CURRENCIES: readonly string[] = [
  ...WITHOUT_DECIMALS,
  ...WITH_TWO_DECIMALS,
  ...WITH_THREE_DECIMALS,
].sort();

/** The decimals of a currency's minor unit. A withdrawn currency, which an old order may have, gets the usual 2. */
export function decimalsOf(currency: string): number {
  if (WITHOUT_DECIMALS.includes(currency)) return 0;
  return WITH_THREE_DECIMALS.includes(currency) ? 3 : 2;
}

function codes(text: string): readonly string[] {
  return text.trim().split(/\s+/);
}
