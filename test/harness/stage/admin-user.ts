// The user that a test needs for the console, the APIs and reloads once its senders have tokens.

export const ADMIN = 'admin';

/** The `basic_auth_users` of a `web.yml`. */
export const ADMIN_USERS = { [ADMIN]: '$2b$04$FHPYOGpTFM1wL0.v6erBiO1k4SWOZygvniY1vSdP08E2ByKYkfX3q' };

export const AS_ADMIN = { authorization: `Basic ${btoa(`${ADMIN}:opensesame`)}` };
