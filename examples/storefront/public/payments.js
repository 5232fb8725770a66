/** The two ways to get a `paymentMethod`: the demo provider's test cards, and Stripe's Payment Element. */

export function demoPayments() {
  document.querySelector('#demo-cards').hidden = false;
  return {
    setAmount() {},
    collect: async () => document.querySelector('[name=card]:checked').value,
    act: async ({ url }) => location.assign(url),
  };
}

export async function stripePayments({ publishableKey, options }, currency, amount) {
  await new Promise((onload, reject) => {
    const onerror = () => reject(new Error('Stripe.js could not be loaded.'));
    const script = { src: 'https://js.stripe.com/endive/stripe.js', onload, onerror };
    document.head.append(Object.assign(document.createElement('script'), script));
  });
  const stripe = window.Stripe(publishableKey);
  const elements = stripe.elements({
    ...options,
    mode: 'payment',
    currency: currency.toLowerCase(),
    amount,
    appearance: { variables: { colorPrimary: '#2f4a39', borderRadius: '10px' } },
  });
  elements.create('payment').mount('#payment-element');
  return {
    setAmount: (amount) => elements.update({ amount }),
    async collect() {
      const submitted = await elements.submit();
      if (submitted.error) throw new Error(submitted.error.message);
      const { confirmationToken, error } = await stripe.createConfirmationToken({ elements });
      if (error) throw new Error(error.message);
      return confirmationToken.id;
    },
    // The result does not matter here. The order has the outcome.
    act: async ({ url, clientSecret }) =>
      clientSecret ? stripe.handleNextAction({ clientSecret }) : location.assign(url),
  };
}
