/** The regions in a text field, separated by commas or spaces. */
export const splitRegions = (text = ''): string[] => text.split(/[\s,]+/).filter(Boolean)
