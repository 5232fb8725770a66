/** A payment service for a provider of your own. docs/your-shop.md explains how to run and check it. */
import { runPaymentService } from 'order-saga/payment-adapter';
import { createExampleProvider } from './provider.ts';

await runPaymentService(createExampleProvider());
