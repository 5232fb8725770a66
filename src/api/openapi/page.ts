/** The page that shows the OpenAPI document. */
import swaggerUi from '@fastify/swagger-ui';
import type { FastifyRequest } from 'fastify';
import type { OpenAPIV3_1 } from 'openapi-types';
import type { Config, Credential } from '../../platform/config/config.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import { isFromOutside } from '../../platform/http/local-host.ts';
import { DEMO_TOKENS } from '../../platform/config/demo-tokens.ts';

export const DOCS = '/docs';

/** The plugin's HTML has no viewport, so a phone would lay it out for a desktop. */
const VIEWPORT_SCRIPT = `document.head.insertAdjacentHTML('beforeend', '<meta name="viewport" content="width=device-width, initial-scale=1">');`;

/** On a phone, the cells of a table stand below each other. */
const PHONE_STYLE = `
@media (max-width: 40rem) {
  .swagger-ui { overflow-wrap: anywhere; }
  .swagger-ui .wrapper { padding: 0 0.5rem; }
  .swagger-ui .opblock-tag { flex-wrap: wrap; }
  .swagger-ui .opblock :is(table, tbody, tr, td) { display: block; }
  .swagger-ui .opblock :is(thead, .response-col_links) { display: none; }
  .swagger-ui .opblock table tbody tr td { width: auto; max-width: none; }
  .swagger-ui .opblock .headers tr { margin-bottom: 1rem; }
  .swagger-ui .opblock .headers :is(td, p) { margin: 0; padding: 0; }
  .swagger-ui .opblock .opblock-section-header { flex-wrap: wrap; gap: 0.5rem; }
  .swagger-ui .dialog-ux .modal-ux { min-width: 0; width: calc(100% - 1rem); }
  .swagger-ui .auth-container input[type] { min-width: 0; width: 100%; }
}`;

/** @param served adapts the document to the address at which a request sees the API. */
export function addPage(
  app: HttpApp,
  config: Config,
  served: (document: object, request: FastifyRequest) => object,
): void {
  void app.register(swaggerUi, {
    routePrefix: DOCS,
    // Hides the top bar, which is for loading other documents.
    uiConfig: { layout: 'BaseLayout' },
    transformSpecification: (document, request) =>
      served(isFromOutside(request) ? document : withDemoTokens(document, config), request),
    transformSpecificationClone: false,
    theme: {
      title: 'Order Saga',
      js: [{ filename: 'viewport.js', content: VIEWPORT_SCRIPT }],
      css: [{ filename: 'phone.css', content: PHONE_STYLE }],
    },
  });
}

/** Names in the Authorize dialog each public token that this API accepts. */
function withDemoTokens(
  { components, ...document }: Partial<OpenAPIV3_1.Document>,
  { apiKeys, operatorKeys }: Config,
): object {
  const described = (name: string, credentials: readonly Credential[]): object | undefined => {
    const scheme = components?.securitySchemes?.[name];
    const token = credentials.find((one) => DEMO_TOKENS.has(one.token))?.token;
    if (token === undefined) return scheme;
    return { ...scheme, description: `On this demo, enter \`${token}\`.` };
  };
  const securitySchemes = {
    bearer: described('bearer', apiKeys),
    operator: described('operator', operatorKeys),
  };
  return { ...document, components: { ...components, securitySchemes } };
}
