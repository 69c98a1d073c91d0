export declare function libraryFolders(root: string): string[]
export declare function packageFolders(root: string): string[]
export declare function packagePath(root: string, name: string): string
