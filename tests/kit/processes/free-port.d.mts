export declare function freePort(hosts?: readonly string[]): Promise<number>
