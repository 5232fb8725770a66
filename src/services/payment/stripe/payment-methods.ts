/**
 * The types of payment method that an order can wait for, and cancel. Bank debits, bank transfers and vouchers are
 * missing: they take days, and money that arrives after the order has expired is kept.
 */

const WITHOUT_REDIRECT = ['card', 'link'];

const WITH_REDIRECT =
  `affirm afterpay_clearpay alipay alma amazon_pay bancontact billie blik cashapp crypto eps fpx grabpay
  ideal kakao_pay klarna kr_card mb_way mobilepay naver_pay p24 pay_by_bank payco paynow paypal pix promptpay revolut_pay
  samsung_pay satispay swish twint wechat_pay zip`.split(/\s+/);

/** Stripe demands a return URL as soon as a type that redirects is allowed. */
export const allowedTypes = (hasReturnUrl: boolean): string[] => [
  ...WITHOUT_REDIRECT,
  ...(hasReturnUrl ? WITH_REDIRECT : []),
];
